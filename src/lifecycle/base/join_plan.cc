#include "lifecycle/base/join_plan.h"

#include "common/check.h"
#include "lifecycle/base/directory.h"

namespace metasrv::lifecycle {
namespace {

// Two moved nodes may have swapped their addresses, so the requested address counts as in use only if its other user
// answers.
std::optional<JoinRefusal> RefuseMove(const JoinRequest& request, const RaftStatus& status, const Raft& raft,
                                      const JoinFacts& facts) {
  if (request.node == status.id || raft.HearsOtherDisk(request.node, request.directory)) return JoinRefusal::kCopy;
  if (facts.other_user && Contains(status.reachable, *facts.other_user)) return JoinRefusal::kAddressInUse;
  const bool is_needed = ReplacesVoter(request, raft) && raft.IsIndispensable() && !request.owns_former_address;
  return is_needed ? std::optional(JoinRefusal::kNeededForQuorum) : std::nullopt;
}

// A second machine with a wrong id must not displace a voter (administration.md §2.7).
std::optional<JoinRefusal> RefuseJoin(const JoinRequest& request, const RaftStatus& status, const Raft& raft,
                                      const JoinFacts& facts) {
  if (!status.membership.IsVoter(request.node)) {
    return facts.other_user ? std::optional(JoinRefusal::kAddressInUse) : std::nullopt;
  }
  const auto is_elsewhere = [&](const std::optional<Endpoint>& at) { return at && *at != request.address; };
  if (ReplacesVoter(request, raft) && is_elsewhere(facts.recorded)) return JoinRefusal::kIdRecordedElsewhere;
  // A directory that does not count may be a stale copy, so it does not keep the voter from its recorded address.
  const bool is_at_home = facts.recorded == request.address;
  const bool is_answering =
      is_at_home ? raft.HearsOtherDisk(request.node, request.directory) : Contains(status.reachable, request.node);
  if (is_answering && is_elsewhere(facts.known)) return JoinRefusal::kIdAnswersElsewhere;
  return std::nullopt;
}

JoinPlan StepsFor(const JoinRequest& request, const Raft& raft) {
  const bool replaces = ReplacesVoter(request, raft);
  // A cluster of two voters replaces a directory without a quorum of the old directories. That is safe only if the new
  // directory answers at the old address, which proves that the old process is no longer there.
  const bool is_pair = replaces && raft.IsIndispensable();
  JoinPlan plan{.uses_address = !(is_pair && request.has_moved), .steps = {}};
  if (replaces) plan.steps.push_back(JoinStep::kReplace);
  if (replaces && !is_pair) plan.steps.push_back(JoinStep::kEvict);
  // A voter that has not moved keeps its record in the node table (administration.md §2.2).
  if (request.has_moved || !raft.membership().IsVoter(request.node)) plan.steps.push_back(JoinStep::kRecord);
  plan.steps.push_back(JoinStep::kAdmit);
  return plan;
}

}  // namespace

bool HasLiteralHost(const Endpoint& address) {
  const std::string& host = address.host;
  return host == "localhost" || host.contains(':') || host.find_first_not_of("0123456789.") == std::string::npos;
}

bool ReplacesVoter(const JoinRequest& request, const Raft& raft) {
  return raft.membership().IsVoter(request.node) && request.directory != Incarnation() &&
         !raft.CountsDisk(request.node, request.directory);
}

std::expected<JoinPlan, JoinRefusal> PlanJoin(const JoinRequest& request, const Raft& raft, const JoinFacts& facts) {
  CHECK(raft.leads());
  CHECK(!request.asks_last_removal);
  const RaftStatus status = raft.status();
  if (ClusterOfSender(request.cluster, request.directory, raft.cluster()) != raft.cluster())
    return std::unexpected(JoinRefusal::kOtherCluster);
  // A removal deletes the node's record from the node table, while an interrupted replacement of its directory does
  // not. So the record distinguishes the two.
  if ((request.must_be_listed || request.last_removal) && !status.membership.Contains(request.node)) {
    if (!facts.table_is_current) return JoinPlan{.uses_address = false, .steps = {JoinStep::kAwaitNodeTable}};
    const bool is_fenced = request.must_be_listed || facts.last_removal > request.last_removal;
    if (!facts.recorded && is_fenced) return std::unexpected(JoinRefusal::kRemoved);
  }
  const auto refusal = (request.has_moved ? RefuseMove : RefuseJoin)(request, status, raft, facts);
  if (refusal) return std::unexpected(*refusal);
  return StepsFor(request, raft);
}

ChangeMembership ChangeFor(JoinStep step, const JoinRequest& request) {
  CHECK(step != JoinStep::kRecord);
  if (step == JoinStep::kAwaitNodeTable || step == JoinStep::kEvict)
    return {{}, request.node, MembershipGoal::kAbsent, {}};
  const bool as_learner = step == JoinStep::kAdmit && request.learner;
  return {{}, request.node, as_learner ? MembershipGoal::kLearner : MembershipGoal::kVoter, request.directory};
}

bool Succeeded(JoinStep step, MembershipResult result) {
  return result == MembershipResult::kDone || (step == JoinStep::kReplace && result == MembershipResult::kOtherDisk);
}

}  // namespace metasrv::lifecycle
