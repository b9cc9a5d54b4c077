#include "sim/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class IsolateAfterLoad final : public Fault {
 public:
  using Fault::Fault;
  void OnTrace(NodeId node, const TraceEvent& event) override {
    if (event.kind == TraceKind::kLoadAsked && event.b != 0)
      tools_.Perhaps(node, [this](NodeId n) { tools_.Isolate(n); });
  }
};

}  // namespace

extern const FaultKind k_isolate_after_load = {
    .name = "isolate_after_load",
    .group = FaultGroup::kOnState,
    .line = "a leader is cut off while it reads back what is not committed",
    .options = {AtEach("isolate_after_load_ppm", 300'000, 20'000, 600'000)},
    .make = Make<IsolateAfterLoad>,
};

}  // namespace metasrv::sim
