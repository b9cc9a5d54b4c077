#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class CancelTransfer final : public Fault {
 public:
  using Fault::Fault;
  // Two followers fall behind together, so that one has to wait for the other's snapshot.
  void Strike() override {
    const NodeId one = tools_.DrawNode("one");
    const NodeId other = tools_.DrawNode("other");
    if (one == other || tools_.Leads(one) || tools_.Leads(other)) return;
    tools_.LeaveBehind(one);
    tools_.LeaveBehind(other);
  }
  void OnTrace(NodeId leader, const TraceEvent& event) override {
    if (event.kind != TraceKind::kSnapshotSendQueued || !Contains(cluster_.nodes(), NodeId(event.b))) return;
    tools_.Later(Duration(), [this, leader, receiver = roster_.MemberOf(NodeId(event.b))] {
      if (!tools_.Leads(leader) || roster_.Leaving(receiver) || !tolerance_.Tolerates(Hazard::kRemoval, {receiver}))
        return;
      const bool is_starting = cluster_.StepOf(receiver) && !cluster_.Ready(receiver);
      const bool has_chunk =
          cluster_.Running(receiver) && cluster_.Find(receiver)->status().transfers.received_bytes > 0;
      if (tools_.ReachesLimit(Limit::kRemovalDuringStart, is_starting && !has_chunk)) return;
      tools_.Hit();
      operator_.Leave(receiver, leader);
    });
  }
};

}  // namespace

extern const FaultKind k_cancel_transfer = {
    .name = "cancel_transfer",
    .group = FaultGroup::kOperators,
    .line = "the operator removes the receiver of a snapshot while another follower waits for one",
    .options = {EveryMs("cancel_transfer_every_ms", 30'000, 300, 1500)},
    .prepare =
        [](OptionDraws& /*draw*/, RunOptions& o) {
          o.nodes = 5;
          o.keep_logs = 0;
          o.snapshot_chunk_bytes = 64;
        },
    .make = Make<CancelTransfer>,
};

}  // namespace metasrv::sim
