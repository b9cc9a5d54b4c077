// The two ways to create a cluster: a bootstrap from an empty log, and a fork from the log of another cluster.
#include <algorithm>
#include <utility>

#include "common/check.h"
#include "consensus/core.h"

namespace metasrv {

void RaftCore::Handle(const Bootstrap& bootstrap) {
  if (log_.last() || !CanLead()) return;
  CHECK(bootstrap.cluster != ClusterId());
  Membership membership = UniformMembership({options_.id});
  membership.identity = {.cluster = bootstrap.cluster, .disks = {{options_.id, disk_.name()}}};
  AppendToLog(Entry::OfMembership({Term(0), options_.id, LogIndex(0)}, std::move(membership)));
  StartPreVote();
}

// Makes this node the leader of a fork: a new cluster that continues this log with new voters. The new membership is
// the first entry of the term, so any log that holds an entry of the fork also identifies the fork. Only logs with that
// entry record the new voters, so every later leader has it.
void RaftCore::Handle(ForkCluster fork) {
  if (!CanLead()) return;
  CHECK(std::holds_alternative<Follower>(role_));
  CHECK(fork.cluster != ClusterId() && fork.cluster != fork.parent);
  LeaveRole();
  const Term term(std::max(fork.highest_term, hard_state_.term).value() + 1);
  SetHardState({.term = term, .voted_for = options_.id, .leader_established = false});
  Trace(TraceKind::kTermChanged, term.value());

  NodeSet voters;
  for (const RecordedDisk& voter : fork.voters) voters = With(std::move(voters), voter.node);
  CHECK_EQ(voters.size(), fork.voters.size());
  const LogId first{term, options_.id, log_.end()};
  Membership membership = UniformMembership(std::move(voters));
  membership.identity = {fork.cluster, std::move(fork.voters), Fork{fork.parent, first, std::move(fork.former)}};
  AppendToLog(Entry::OfMembership(first, std::move(membership)));
  CHECK(MayBeElected());

  role_ = Candidate{.votes = {}, .own_vote = durability_.next()};
  BecomeLeader();
  for (std::string& command : fork.commands) AppendCommand(std::move(command));
}

void RaftCore::AppendCommand(std::string command) {
  const Entry& entry = AppendToLog(Entry::Normal({hard_state_.term, options_.id, log_.end()}, std::move(command)));
  std::get<Leader>(role_).uncommitted.Add(entry.id.index, entry.ByteSize());
}

}  // namespace metasrv
