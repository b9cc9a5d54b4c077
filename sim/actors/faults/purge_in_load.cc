#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class PurgeInLoad final : public Fault {
 public:
  using Fault::Fault;
  void OnTrace(NodeId node, const TraceEvent& event) override {
    if (event.kind != TraceKind::kLoadAsked || !tools_.Chance("chance", node, tools_.Rate())) return;
    tools_.Hit();
    io::SimDisk& disk = cluster_.machine(node).disk();
    disk.SetStalled(true, io::DiskPart::kLogReads);
    tools_.Later(Duration(), [this, node] {
      if (cluster_.Running(node) && !world_.Paused(node)) cluster_.Find(node)->TriggerSnapshot();
    });
    tools_.Later(disk.faults().flush_max * 2, [&disk] { disk.SetStalled(false, io::DiskPart::kLogReads); });
  }
};

}  // namespace

extern const FaultKind k_purge_in_load = {
    .name = "purge_in_load",
    .group = FaultGroup::kTriggered,
    .line = "a leader takes a snapshot and purges its log while it reads entries back for a follower",
    .options = {PpmPerEvent("purge_in_load_ppm", 300'000, 20'000, 600'000)},
    .themes = {Theme::kSnapshots},
    .make = Make<PurgeInLoad>,
};

}  // namespace metasrv::sim
