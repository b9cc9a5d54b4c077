#include "sim/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class IsolateAfterAppend final : public Fault {
 public:
  using Fault::Fault;
  void OnDiskStep(NodeId node, DiskStep step) override {
    if (step != DiskStep::kLogIssued || !tools_.Leads(node)) return;
    tools_.Perhaps(node, [this](NodeId n) { tools_.Isolate(n); });
  }
};

}  // namespace

extern const FaultKind k_isolate_after_append = {
    .name = "isolate_after_append",
    .group = FaultGroup::kOnState,
    .line = "a leader is cut off right after it appended",
    .options = {AtEach("isolate_after_append_ppm", 300'000, 500, 40'000)},
    .make = Make<IsolateAfterAppend>,
};

}  // namespace metasrv::sim
