#include "sim/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class IsolateAfterTransfer final : public Fault {
 public:
  using Fault::Fault;
  void OnTrace(NodeId node, const TraceEvent& event) override {
    if (event.kind != TraceKind::kTransferStarted) return;
    const NodeId target(event.b);
    if (cluster_.Running(target)) tools_.Perhaps(target, [this](NodeId n) { tools_.Isolate(n); });
    tools_.Perhaps(node, [this](NodeId giver) {  // what it knows is soon out of date
      tools_.OnlyRead(giver, tools_.LongCut());
      tools_.Isolate(giver);
    });
  }
};

}  // namespace

extern const FaultKind k_isolate_after_transfer = {
    .name = "isolate_after_transfer",
    .group = FaultGroup::kOnState,
    .line =
        "either side of a transfer of leadership is cut off right after it began; clients go on reading from the giver",
    .options = {AtEach("isolate_after_transfer_ppm", 300'000, 20'000, 600'000)},
    .themes = {Theme::kLeaderships},
    .make = Make<IsolateAfterTransfer>,
};

}  // namespace metasrv::sim
