#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class LateTransfer final : public Fault {
 public:
  using Fault::Fault;
  // Delays TimeoutNow until the leader has given the transfer up, and has committed entries that the target lacks.
  void OnTrace(NodeId node, const TraceEvent& event) override {
    const NodeId target(event.b);
    if (event.kind != TraceKind::kTransferStarted || !tools_.Chance("chance", target, tools_.Rate())) return;
    tools_.Hit();
    cluster_.network().ClogOneWay(node, target);
    tools_.Later(tools_.FailoverTime(), [this, node, target] { cluster_.network().ClogOneWay(node, target, false); });
  }
};

}  // namespace

extern const FaultKind k_late_transfer = {
    .name = "late_transfer",
    .group = FaultGroup::kTriggered,
    .line = "the word that a node is to lead reaches it long after it was said",
    .options = {PpmPerEvent("late_transfer_ppm", 200'000, 50'000, 600'000)},
    .themes = {Theme::kLeaderships},
    .make = Make<LateTransfer>,
};

}  // namespace metasrv::sim
