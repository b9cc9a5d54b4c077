#include "sim/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class CrashAfterWin final : public Fault {
 public:
  using Fault::Fault;
  void OnTrace(NodeId node, const TraceEvent& event) override {
    if (IsElected(event)) tools_.Perhaps(node, [this](NodeId n) { tools_.TakeDown(n); });
  }
};

}  // namespace

extern const FaultKind k_crash_after_win = {
    .name = "crash_after_win",
    .group = FaultGroup::kOnState,
    .line = "a leader goes down right after it won",
    .options = {AtEach("crash_after_win_ppm", 350'000, 20'000, 700'000)},
    .themes = {Theme::kLeaderships},
    .make = Make<CrashAfterWin>,
};

}  // namespace metasrv::sim
