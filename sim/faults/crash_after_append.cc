#include "sim/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class CrashAfterAppend final : public Fault {
 public:
  using Fault::Fault;
  void OnDiskStep(NodeId node, DiskStep step) override {
    if (step != DiskStep::kLogIssued || !tools_.Leads(node)) return;
    tools_.Perhaps(node, [this](NodeId n) { tools_.TakeDown(n); });
  }
};

}  // namespace

extern const FaultKind k_crash_after_append = {
    .name = "crash_after_append",
    .group = FaultGroup::kOnState,
    .line = "a leader goes down right after it appended",
    .options = {AtEach("crash_after_append_ppm", 300'000, 500, 40'000)},
    .make = Make<CrashAfterAppend>,
};

}  // namespace metasrv::sim
