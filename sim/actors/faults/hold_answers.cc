#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class HoldAnswers final : public Fault {
 public:
  using Fault::Fault;
  // Delays the responses to a heartbeat round. The leader must count its lease from when it sent the round, not from
  // when the responses arrive (thesis §6.4.1).
  void Strike() override {
    const auto leader = truth_.Leader();
    if (!leader) return;
    tools_.Hit();
    const NodeId node = *leader;
    Hold(node, true);
    const Duration alone = tools_.FailoverTime();
    tools_.Later(Millis(options_.heartbeat_ms),
                 [this, node, alone] { tools_.CutPairs([node](NodeId a, NodeId) { return a == node; }, alone); });
    const std::uint64_t hold = tools_.Draw("hold", options_.heartbeat_ms, options_.election_min_ms);
    tools_.Later(Millis(hold), [this, node, alone] {
      Hold(node, false);
      tools_.CutPairs([node](NodeId, NodeId b) { return b == node; }, alone);
    });
  }

 private:
  void Hold(NodeId leader, bool held) {
    for (const NodeId other : cluster_.ids()) {
      if (other != leader) cluster_.network().ClogOneWay(other, leader, held);
    }
  }
};

}  // namespace

extern const FaultKind k_hold_answers = {
    .name = "hold_answers",
    .group = FaultGroup::kRecurring,
    .line =
        "the answers to a leader's round come just before it would give up, and from then on it is alone for a while",
    .options = {EveryMs("hold_answers_every_ms", 150'000, 300, 3000)},
    .themes = {Theme::kLeases},
    .make = Make<HoldAnswers>,
};

}  // namespace metasrv::sim
