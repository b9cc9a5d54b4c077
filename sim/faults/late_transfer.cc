#include "sim/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class LateTransfer final : public Fault {
 public:
  using Fault::Fault;
  // By then the leader has taken its place back, and committed what the other one lacks.
  void OnTrace(NodeId node, const TraceEvent& event) override {
    const NodeId target(event.b);
    if (event.kind != TraceKind::kTransferStarted || !tools_.Chance("chance", target, tools_.Rate())) return;
    tools_.Hit();
    cluster_.network().ClogOneWay(node, target);
    tools_.Later(tools_.LongCut(), [this, node, target] { cluster_.network().ClogOneWay(node, target, false); });
  }
};

}  // namespace

extern const FaultKind k_late_transfer = {
    .name = "late_transfer",
    .group = FaultGroup::kOnState,
    .line = "the word that a node is to lead reaches it long after it was said",
    .options = {AtEach("late_transfer_ppm", 200'000, 50'000, 600'000)},
    .themes = {Theme::kLeaderships},
    .make = Make<LateTransfer>,
};

}  // namespace metasrv::sim
