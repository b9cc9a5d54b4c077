#include "sim/actors/tolerance.h"

#include <algorithm>
#include <functional>

#include "consensus/core.h"
#include "node/peers/addresses.h"
#include "sim/operator/votes.h"

namespace metasrv::sim {
namespace {

// Returns the voters whose removal a leader is confirming with a quorum. The leader counts an answer even if the
// directory that gave it is lost afterwards.
NodeSet RemovalsInConfirmation(const Raft& raft) {
  NodeSet nodes;
  const auto* leader = std::get_if<Leader>(&raft.core().role());
  if (leader == nullptr) return nodes;
  for (const Change& change : leader->changes.changes()) {
    if (change.round != 0) nodes = With(nodes, change.request.node);
  }
  return nodes;
}

}  // namespace

Tolerance::Tolerance(Cluster& cluster, GroundTruth& truth, Roster& roster, Verdict& verdict, Probes& probes)
    : cluster_(cluster), truth_(truth), roster_(roster), verdict_(verdict), probes_(probes) {
  roster.SetEmptyingListener([this](NodeId machine) { CheckEmptying(machine); });
}

Situation Tolerance::situation() const {
  Situation situation = truth_.SituationOf(truth_.histories().main());
  for (const NodeId node : cluster_.nodes()) {
    if (roster_.Leaving(node)) situation.leaving.push_back(node);
  }
  for (const NodeId machine : roster_.Members()) {
    if (!cluster_.Running(machine) || !IsInMainHistory(machine)) continue;
    situation.leaving = Union(situation.leaving, RemovalsInConfirmation(cluster_.Find(machine)->raft()));
  }
  return situation;
}

bool Tolerance::Tolerates(Hazard hazard, const NodeSet& machines) const {
  const auto is_ours = [this](NodeId machine) { return roster_.IsMember(machine) && IsInMainHistory(machine); };
  if (!std::ranges::all_of(machines, is_ours)) return false;
  const std::optional<Limit> limit = LimitOf(situation(), hazard, machines);
  if (limit) probes_.Hit(*limit);
  return !limit;
}

bool Tolerance::IsInAllMemberships(NodeId node) const { return IsInAll(node, replicas().Memberships()); }

bool Tolerance::HasUnclaimedBootstrap() const {
  const auto table = replicas().history().Nodes();
  return std::ranges::any_of(roster_.Members(), [&](NodeId machine) {
    const Branch& branch = truth_.histories().Of(machine);
    const NodeId node = cluster_.NodeOf(machine);
    const bool is_claimed = IsInAllMemberships(node) && table.contains(node) &&
                            node::EndpointOf(table.at(node)) == cluster_.EndpointOf(machine);
    return !IsInMainHistory(machine) && branch.parent == nullptr && !branch.is_import && !is_claimed;
  });
}

void Tolerance::CheckEmptying(NodeId machine) {
  const Directory directory = truth_.DirectoryOf(machine);
  const std::vector<Membership> memberships = replicas().Memberships();
  const auto holds = [&](const Membership& membership) { return HoldsVote(directory, membership); };
  const bool is_needed =
      IsInMainHistory(machine) && directory.health == DirectoryHealth::kSound &&
      MayHoldVote(cluster_, machine, memberships, std::bind_front(&GroundTruth::DirectoryOf, &truth_)) &&
      std::ranges::any_of(WithoutForkParents(memberships), holds);
  if (is_needed && !Tolerates(Hazard::kLoss, {machine}))
    verdict_.Broken(kAdviceIsSafe, Name(machine) + " holds a vote");
}

}  // namespace metasrv::sim
