#include <algorithm>
#include <map>
#include <optional>

#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class OvertakeApply final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    const NodeId node = tools_.DrawNode();
    const std::optional<NodeId> leader = truth_.Leader();
    if (!leader || leader == node || world_.Paused(*leader) || held_until_.contains(node)) return;
    tools_.Hit();
    held_until_[node] = tools_.Draw("until", 0, 2) == 0 ? DiskStep::kInstalled : DiskStep::kInstallBegun;
    cluster_.machine(node).disk().SetStalled(true, io::DiskPart::kLogReads);
    tools_.Write(*leader);
    // The delay gives the node time to start reading the new entry back from its log.
    tools_.Later(tools_.DrawDuration("asked", options_.election_max_ms), [this, node] { tools_.LeaveBehind(node); });
    tools_.Later(tools_.FailoverTime() * 3, [this, node] { Release(node); });
  }
  void OnDiskStep(NodeId node, DiskStep step) override {
    const auto held = held_until_.find(node);
    if (held == held_until_.end() || held->second != step) return;
    tools_.Hit("apply_overtaken");
    tools_.Later(Duration(), [this, node] { Release(node); });
  }

 private:
  void Release(NodeId node) {
    if (held_until_.erase(node) > 0) cluster_.machine(node).disk().SetStalled(false, io::DiskPart::kLogReads);
  }

  std::map<NodeId, DiskStep> held_until_;
};

}  // namespace

extern const FaultKind k_overtake_apply = {
    .name = "overtake_apply",
    .group = FaultGroup::kRecurring,
    .line =
        "what a follower reads back from its log is held, and the follower is cut off, until it installs a snapshot",
    .options = {EveryMs("overtake_apply_every_ms", 40'000, 200, 1000)},
    .more_probes = {"apply_overtaken"},
    .prepare =
        [](OptionDraws& /*draw*/, RunOptions& o) {
          o.log_cache_items = 0;
          o.snapshot_logs = std::min<std::uint64_t>(o.snapshot_logs, 8);
          o.keep_logs = 0;
        },
    .make = Make<OvertakeApply>,
};

}  // namespace metasrv::sim
