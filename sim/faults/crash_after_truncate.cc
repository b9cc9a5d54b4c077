#include "sim/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class CrashAfterTruncate final : public Fault {
 public:
  using Fault::Fault;
  void OnTrace(NodeId node, const TraceEvent& event) override {
    if (event.kind == TraceKind::kLogTruncated) tools_.Perhaps(node, [this](NodeId n) { tools_.TakeDown(n); });
  }
};

}  // namespace

extern const FaultKind k_crash_after_truncate = {
    .name = "crash_after_truncate",
    .group = FaultGroup::kOnState,
    .line = "a follower goes down right after it truncated its log",
    .options = {AtEach("crash_after_truncate_ppm", 300'000, 50'000, 900'000)},
    .make = Make<CrashAfterTruncate>,
};

}  // namespace metasrv::sim
