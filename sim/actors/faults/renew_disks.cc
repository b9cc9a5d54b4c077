#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class RenewDisks final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    const NodeId node = roster_.Members()[exchanged_ % cluster_.nodes().size()];
    if (!tools_.MayLoseDisk(node)) return;
    ++exchanged_;
    const bool goes_back =
        truth_.HasOldDisk(node) && tolerance_.Tolerates(Hazard::kOldDisk, {node}) && tools_.Draw("back", 0, 1) == 0;
    tools_.Hit(goes_back ? "renewed_disk_back" : "renew_disks");
    cluster_.Crash(node);
    if (goes_back) {
      cluster_.ReturnOldDisk(node);
    } else {
      cluster_.WipeDisk(node);
    }
    world_.After(tools_.DrawDuration("down", options_.election_max_ms), [this, node] { cluster_.Start(node); });
  }

 private:
  std::size_t exchanged_ = 0;
};

}  // namespace

extern const FaultKind k_renew_disks = {
    .name = "renew_disks",
    .group = FaultGroup::kOperators,
    .line =
        "each node in turn gets an empty disk as soon as the cluster can bear it; in later rounds some get their old "
        "one",
    .options = {EveryMs("renew_disks_every_ms", 40'000, 50, 300)},
    .more_probes = {"renewed_disk_back"},
    // Two rounds of replacements fit only into a run without recurring faults. Most runs have two nodes, because two
    // voters follow special rules for replaced disks.
    .prepare =
        [](OptionDraws& draw, RunOptions& o) {
          o.faults.SwitchOff(FaultGroup::kRecurring);
          if (o.learners == 0 && draw.Chance("renew_disks.pair", 600'000)) o.nodes = 2;
        },
    .make = Make<RenewDisks>,
};

}  // namespace metasrv::sim
