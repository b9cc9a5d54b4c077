#include "sim/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class CrashAfterGrant final : public Fault {
 public:
  using Fault::Fault;
  void OnTrace(NodeId node, const TraceEvent& event) override {
    if (event.kind == TraceKind::kVoteGranted) tools_.Perhaps(node, [this](NodeId n) { tools_.TakeDown(n); });
  }
};

}  // namespace

extern const FaultKind k_crash_after_grant = {
    .name = "crash_after_grant",
    .group = FaultGroup::kOnState,
    .line = "a voter goes down right after it granted a vote",
    .options = {AtEach("crash_after_grant_ppm", 350'000, 20'000, 700'000)},
    .make = Make<CrashAfterGrant>,
};

}  // namespace metasrv::sim
