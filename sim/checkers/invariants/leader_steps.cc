#include "sim/checkers/invariants/leader_steps.h"

#include <string>

namespace metasrv::sim {
namespace {

bool HasCommittedOwnEntry(const NodeView& leader) {
  const auto committed = leader.log->IdBefore(leader.commit_end);
  return committed && committed->term == leader.hard_state.term;
}

}  // namespace

void CheckMembershipChange(const NodeView& leader, const Membership& before, Verdict& verdict) {
  // A change of directory ids alone is allowed, and compares equal here. In a cluster of two, the leader must record
  // the other voter's new directory before it can commit anything.
  if (*leader.membership == before || HasCommittedOwnEntry(leader)) return;
  verdict.Broken(kCommitsBeforeChange, Name(leader.id) + " appends " + ToString(*leader.membership));
}

void CheckEntriesSent(const NodeView& leader, NodeId peer, Verdict& verdict) {
  if (!leader.membership->IsLearner(peer) || HasCommittedOwnEntry(leader)) return;
  verdict.Broken(kCommitsBeforeLearners, Name(leader.id) + " sends entries to " + Name(peer));
}

void CheckLeadershipTransfer(const NodeView& leader, NodeId successor, LogIndex match_end, Verdict& verdict) {
  if (match_end == leader.log->end()) return;
  verdict.Broken(kSuccessorHasLog, Name(leader.id) + " hands over to " + Name(successor) + ", which has " +
                                       std::to_string(match_end.value()) + " of " +
                                       std::to_string(leader.log->end().value()) + " entries");
}

void CheckRemovalHeldBack(const RaftCore& leader, NodeId peer, LogIndex end, Verdict& verdict) {
  const MembershipHistory& known = leader.membership();
  const auto has_vote = [peer](const Membership& membership) { return membership.IsVoter(peer); };
  if (end < EndOf(known.current_id()) || known.current().Contains(peer) ||
      !known.AnyInEffectFrom(leader.commit_end(), has_vote))
    return;
  verdict.Broken(kRemovalIsHeldBack, Name(leader.options().id) + " sends entries to " + Name(peer));
}

void CheckSuccessor(const RaftCore& leader, NodeId successor, Instant now, Verdict& verdict) {
  const Progress& progress = *std::get<Leader>(leader.role()).tracker.Find(successor);
  const bool is_silent = now - progress.last_heard() > leader.options().election_timeout_min;
  const bool declines = progress.fitness() && !progress.fitness()->may_lead;
  if (!is_silent && !declines && !progress.takes_snapshot()) return;
  verdict.Broken(kSuccessorIsAble, Name(leader.options().id) + " chooses " + Name(successor));
}

}  // namespace metasrv::sim
