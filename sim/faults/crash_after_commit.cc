#include "sim/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class CrashAfterCommit final : public Fault {
 public:
  using Fault::Fault;
  void OnTrace(NodeId node, const TraceEvent& event) override {
    if (event.kind == TraceKind::kCommitted && tools_.Leads(node))
      tools_.Perhaps(node, [this](NodeId n) { tools_.TakeDown(n); });
  }
};

}  // namespace

extern const FaultKind k_crash_after_commit = {
    .name = "crash_after_commit",
    .group = FaultGroup::kOnState,
    .line = "a leader goes down right after it committed",
    .options = {AtEach("crash_after_commit_ppm", 300'000, 500, 30'000)},
    .make = Make<CrashAfterCommit>,
};

}  // namespace metasrv::sim
