#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class Snapshot final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    const NodeId node = tools_.DrawNode();
    if (!cluster_.Running(node) || world_.Paused(node)) return;
    tools_.Hit();
    cluster_.admin().Get(node, "/v1/ctrl/trigger_snapshot");
  }
};

}  // namespace

extern const FaultKind k_snapshot = {
    .name = "snapshot",
    .group = FaultGroup::kOperators,
    .line = "somebody asks a node for a snapshot",
    .options = {EveryMs("snapshot_every_ms", 300'000, 200, 3000)},
    .themes = {Theme::kSnapshots},
    .make = Make<Snapshot>,
};

}  // namespace metasrv::sim
