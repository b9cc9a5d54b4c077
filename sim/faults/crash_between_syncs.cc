#include "sim/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class CrashBetweenSyncs final : public Fault {
 public:
  using Fault::Fault;
  void OnDiskStep(NodeId node, DiskStep step) override {
    if (step != DiskStep::kLogDurable || cluster_.storage(node).PendingLogWrites() == 0) return;
    tools_.Perhaps(node, [this](NodeId n) { tools_.TakeDown(n); });
  }
};

}  // namespace

extern const FaultKind k_crash_between_syncs = {
    .name = "crash_between_syncs",
    .group = FaultGroup::kOnState,
    .line = "a node goes down between two durable steps",
    .options = {AtEach("crash_between_syncs_ppm", 300'000, 200, 10'000)},
    .make = Make<CrashBetweenSyncs>,
};

}  // namespace metasrv::sim
