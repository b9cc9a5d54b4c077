#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class FileCorruptionFault final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    const NodeId node = tools_.DrawNode();
    if (!cluster_.Running(node) || !tolerance_.Tolerates(Hazard::kCorruptLog, {node})) return;
    tools_.Hit();
    cluster_.storage(node).CorruptLog();
    // A node that reads no entries back notices the corruption only at its next start, so force a restart.
    tools_.Later(tools_.DrawFaultDuration(), [this, node] {
      if (cluster_.storage(node).is_corrupt()) tools_.Crash(node, tools_.DrawDowntime());
    });
  }
  // Crashes the nodes whose corruption is still undetected, so that the cluster's recovery does not rely on their
  // disks.
  void End() override {
    for (const NodeId id : cluster_.ids()) {
      if (cluster_.storage(id).is_corrupt()) cluster_.Crash(id);
    }
  }
};

}  // namespace

extern const FaultKind k_rot_log = {
    .name = "rot_log",
    .group = FaultGroup::kRecurring,
    .line = "a file of a node is corrupt, truncated or gone; the node fetches a state or refills its directory",
    .options = {EveryMs("rot_log_every_ms", 80'000, 500, 4000)},
    .themes = {Theme::kDisks},
    .make = Make<FileCorruptionFault>,
};

}  // namespace metasrv::sim
