#include "sim/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class CrashInChange final : public Fault {
 public:
  using Fault::Fault;
  void OnTrace(NodeId node, const TraceEvent& event) override {
    if (event.kind == TraceKind::kMembershipAppended) tools_.Perhaps(node, [this](NodeId n) { tools_.TakeDown(n); });
  }
};

}  // namespace

extern const FaultKind k_crash_in_change = {
    .name = "crash_in_change",
    .group = FaultGroup::kOnState,
    .line = "a node goes down right after it appended a membership",
    .options = {AtEach("crash_in_change_ppm", 250'000, 20'000, 500'000)},
    .themes = {Theme::kMemberships},
    .make = Make<CrashInChange>,
};

}  // namespace metasrv::sim
