// The operator's last resort: a survivor goes on alone when the quorum is lost for good (force-quorum.md). Outside
// of what Raft can promise: committed entries that are missing here are lost, and a member of the old configuration
// that comes back with its disk may contradict this one.
#include <algorithm>
#include <utility>

#include "common/check.h"
#include "consensus/core.h"

namespace metasrv {

// How long nobody may have led before a quorum counts as lost: several elections would have failed meanwhile. Holds
// after a restart, too, when nobody can tell what was before.
Instant RaftCore::QuorumLostAt() const {
  const Instant last_led = std::holds_alternative<Leader>(role_) ? step_.now : election_.last_led();
  return last_led + options_.election_timeout_max * 4;
}

void RaftCore::Handle(const ForceSingleVoter& force) {
  if (!MayCampaign() || step_.now < QuorumLostAt()) {
    const auto reason = MayCampaign() ? MembershipResult::kLeaderAlive : MembershipResult::kRefused;
    step_.out.membership_done.push_back({.id = force.id, .result = reason, .unreachable = {}});
    return;
  }
  LeaveRole();
  SetHardState({.term = Term(hard_state_.term.value() + 1), .voted_for = options_.id, .leader_established = false});
  Trace(TraceKind::kTermChanged, hard_state_.term.value());
  role_ = Candidate{.votes = {}, .own_vote = durability_.next()};
  BecomeLeader();
  if (!force.command.empty()) AppendCommand(force.command);
  ProposeMembership(UniformMembership({options_.id}));
  // Nobody else hears of it: they must be wiped before they may come back.
  std::get<Leader>(role_).tracker = Tracker(options_.id);
  CHECK_EQ(membership_.current().Voters().size(), 1U);
  CHECK(std::get<Leader>(role_).changes.empty());
  Trace(TraceKind::kForcedSingleVoter, hard_state_.term.value(), log_.end().value());
  step_.out.membership_done.push_back({.id = force.id, .result = MembershipResult::kDone, .unreachable = {}});
}

}  // namespace metasrv
