#include "sim/checkers/invariants/leader_steps.h"

#include <string>

namespace metasrv::sim {
namespace {

bool HasCommittedOwnEntry(const NodeView& leader) {
  const auto committed = leader.log->IdBefore(leader.commit_end);
  return committed && committed->term == leader.hard_state.term;
}

}  // namespace

void JudgeChange(const NodeView& leader, const Membership& before, Verdict& verdict) {
  // One of a pair must record the other's new disk before it can commit anything.
  if (*leader.membership == before || HasCommittedOwnEntry(leader)) return;
  verdict.Broken(kCommitsBeforeChange, Name(leader.id) + " appends " + ToString(*leader.membership));
}

void JudgeEntriesSent(const NodeView& leader, NodeId peer, Verdict& verdict) {
  if (!leader.membership->IsLearner(peer) || HasCommittedOwnEntry(leader)) return;
  verdict.Broken(kCommitsBeforeLearners, Name(leader.id) + " sends entries to " + Name(peer));
}

void JudgeHandOver(const NodeView& leader, NodeId successor, LogIndex match_end, Verdict& verdict) {
  if (match_end == leader.log->end()) return;
  verdict.Broken(kSuccessorHasLog, Name(leader.id) + " hands over to " + Name(successor) + ", which has " +
                                       std::to_string(match_end.value()) + " of " +
                                       std::to_string(leader.log->end().value()) + " entries");
}

}  // namespace metasrv::sim
