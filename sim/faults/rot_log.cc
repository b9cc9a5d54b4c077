#include "sim/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class RotLog final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    const NodeId node = tools_.DrawNode();
    if (!cluster_.Running(node) || !roster_.Tolerates(Hazard::kCorruptLog, {node})) return;
    tools_.Hit();
    cluster_.storage(node).CorruptLog();
    // Who reads nothing back notices it at the next start.
    tools_.Later(tools_.DrawCut(), [this, node] {
      if (cluster_.storage(node).is_corrupt()) tools_.Crash(node, tools_.DrawDown());
    });
  }
  // Whoever has to live on must not count on such a disk.
  void End() override {
    for (const NodeId id : cluster_.ids()) {
      if (cluster_.storage(id).is_corrupt()) cluster_.Crash(id);
    }
  }
};

}  // namespace

extern const FaultKind k_rot_log = {
    .name = "rot_log",
    .group = FaultGroup::kOverTime,
    .line = "a file of a node is corrupt, truncated or gone; the node fetches a state or refills its directory",
    .options = {EveryMs("rot_log_every_ms", 80'000, 500, 4000)},
    .themes = {Theme::kDisks},
    .make = Make<RotLog>,
};

}  // namespace metasrv::sim
