#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class OldDisk final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    const NodeId node = tools_.DrawNode();
    if (!truth_.HasOldDisk(node) || !tolerance_.Tolerates(Hazard::kOldDisk, {node})) return;
    tools_.Hit();
    cluster_.Crash(node);
    cluster_.ReturnOldDisk(node);
    world_.After(tools_.DrawDowntime(), [this, node] { cluster_.Start(node); });
  }
};

}  // namespace

extern const FaultKind k_old_disk = {
    .name = "old_disk",
    .group = FaultGroup::kRecurring,
    .line = "the disk that was taken out last is put back in",
    .options = {EveryMs("old_disk_every_ms", 600'000, 300, 3000)},
    .themes = {Theme::kDisks},
    .make = Make<OldDisk>,
};

}  // namespace metasrv::sim
