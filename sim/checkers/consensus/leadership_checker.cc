// Checks how a leader changes the membership, transfers the leadership, and retires.
#include <map>
#include <variant>

#include "consensus/core.h"
#include "node/options.h"
#include "sim/checkers/consensus/consensus_checkers.h"
#include "sim/checkers/invariants/leader_steps.h"
#include "sim/checkers/invariants/removal_quorum.h"
#include "sim/checkers/invariants/retirement.h"

namespace metasrv::sim {
namespace {

class LeadershipChecker final : public ConsensusChecker {
 public:
  using ConsensusChecker::ConsensusChecker;

  void OnTrace(const Replica& replica, const TraceEvent& event) override {
    if (replica.raft == nullptr) return;
    const RaftCore& core = replica.core();
    if (event.kind == TraceKind::kLeaderRemoved)
      CheckRetirement(replica.View(), core.membership().current_id(), verdict_);
    if (!std::holds_alternative<Leader>(core.role())) return;
    if (event.kind == TraceKind::kHandOver) {
      chooses_successor_[replica.machine] =
          static_cast<node::HandOverReason>(event.a) != node::HandOverReason::kOperator;
    } else if (event.kind == TraceKind::kTransferStarted && chooses_successor_[replica.machine]) {
      CheckSuccessor(core, NodeId(event.b), replica.clock->Now(), verdict_);
    }
  }

  void OnMessageSent(const Replica& sender, NodeId /*to*/, const pb::PeerMessage& message) override {
    if (message.has_timeout_now()) CheckTransfer(sender, NodeId(message.to()));
  }

  void OnLeaderReached(const Replica& leader, const Replica& sender) override {
    removal_quorum_.OnMessageReceived(leader.machine, sender.id, leader.clock->Now());
  }

  void OnStep(const ReplicaStep& step) override {
    const Replica& replica = step.replica;
    if (step.has_new_membership && replica.membership.IsJoint()) probes_.Hit(Probe::k_membership_joint);
    if (step.has_new_role && !replica.leads) probes_.Hit(Probe::k_leader_stepped_down);
    if (!replica.leads) return;
    if (step.has_new_role) removal_quorum_.OnElected(replica.machine);
    CheckRetirement(step.view, replica.membership_id, verdict_);
    const bool skips_steps =
        step.has_new_role && (HasForked(step.view) || replicas_.IsForced({*replica.leads, replica.id}));
    if (!step.has_new_membership || skips_steps) return;
    CheckMembershipChange(step.view, step.earlier_membership, verdict_);
    removal_quorum_.OnChanged(step.view, step.earlier_membership, replica.clock->Now(),
                              replica.core().options().election_timeout_max * 2);
  }

 private:
  void CheckTransfer(const Replica& sender, NodeId successor) {
    const auto* leader = std::get_if<Leader>(&sender.core().role());
    const Progress* progress = leader != nullptr ? leader->tracker.Find(successor) : nullptr;
    if (progress != nullptr) CheckLeadershipTransfer(sender.View(), successor, progress->match_end(), verdict_);
  }

  RemovalQuorum removal_quorum_{verdict_};
  std::map<NodeId, bool> chooses_successor_;  // By machine: no operator has named the target of its latest transfer.
};

}  // namespace

std::unique_ptr<ConsensusChecker> MakeLeadershipChecker(const ConsensusChecker::Context& context) {
  return std::make_unique<LeadershipChecker>(context);
}

}  // namespace metasrv::sim
