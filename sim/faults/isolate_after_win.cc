#include "sim/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class IsolateAfterWin final : public Fault {
 public:
  using Fault::Fault;
  void OnTrace(NodeId node, const TraceEvent& event) override {
    if (IsElected(event)) tools_.Perhaps(node, [this](NodeId n) { tools_.Isolate(n); });
  }
};

}  // namespace

extern const FaultKind k_isolate_after_win = {
    .name = "isolate_after_win",
    .group = FaultGroup::kOnState,
    .line = "a leader is cut off right after it won",
    .options = {AtEach("isolate_after_win_ppm", 300'000, 20'000, 600'000)},
    .themes = {Theme::kLeaderships},
    .make = Make<IsolateAfterWin>,
};

}  // namespace metasrv::sim
