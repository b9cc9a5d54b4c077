#include "sim/actors/operator/roster.h"

#include <algorithm>
#include <ranges>

#include "consensus/core.h"
#include "node/peers/addresses.h"
#include "sim/checkers/truth/histories.h"

namespace metasrv::sim {
namespace {

// Returns whether the other voter of a two-voter cluster has replaced `directory` in its log. That voter is in every
// quorum, so the replacement is final even before it is committed.
bool IsReplacedInPair(Cluster& cluster, const GroundTruth& truth, const Directory& directory,
                      const std::vector<Membership>& memberships) {
  return std::ranges::any_of(cluster.ids(), [&](NodeId other) {
    if (cluster.NodeOf(other) == directory.node || !cluster.Running(other)) return false;
    const Membership& own = cluster.Find(other)->raft().membership();
    const auto is_own = [&](const Membership& possible) {
      return possible == own && possible.identity == own.identity;
    };
    const auto has_other = [&](const NodeSet& voters) { return Contains(voters, cluster.NodeOf(other)); };
    return own.Voters().size() == 2 && own.IsVoter(directory.node) && std::ranges::all_of(own.configs, has_other) &&
           std::ranges::any_of(memberships, is_own) && HoldsVote(truth.DirectoryOf(other), own) &&
           !HoldsVote(directory, own);
  });
}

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

// A fork supersedes its parent even before it is committed, because directories that have chosen it never go back.
std::vector<Membership> WithoutForkParents(const std::vector<Membership>& memberships) {
  std::vector<Membership> current = memberships;
  std::erase_if(current, [&](const Membership& parent) {
    return std::ranges::any_of(memberships, [&](const Membership& one) {
      return one.identity.fork && one.identity.fork->parent == parent.identity.cluster;
    });
  });
  return current;
}

}  // namespace

Roster::Roster(io::World& world, Cluster& cluster, GroundTruth& truth, Verdict& verdict, Probes& probes)
    : world_(world), cluster_(cluster), truth_(truth), verdict_(verdict), probes_(probes) {
  for (const NodeId node : cluster.nodes()) members_[node] = {node};
}

Replicas& Roster::replicas() const { return truth_.histories().main().replicas; }

std::vector<NodeId> Roster::Members() const {
  std::vector<NodeId> machines;
  for (const Member& member : members_ | std::views::values) machines.push_back(member.machine);
  return machines;
}

Situation Roster::situation() const {
  Situation situation = truth_.SituationOf(truth_.histories().main());
  for (const auto& [node, member] : members_) {
    if (member.removal != Removal::kNone) situation.leaving.push_back(node);
  }
  for (const NodeId machine : Members()) {
    if (!cluster_.Running(machine) || !IsInMainHistory(machine)) continue;
    situation.leaving = Union(situation.leaving, RemovalsInConfirmation(cluster_.Find(machine)->raft()));
  }
  return situation;
}

bool Roster::Tolerates(Hazard hazard, const NodeSet& machines) const {
  const auto is_ours = [this](NodeId machine) { return IsMember(machine) && IsInMainHistory(machine); };
  if (!std::ranges::all_of(machines, is_ours)) return false;
  const std::optional<Limit> limit = LimitOf(situation(), hazard, machines);
  if (limit) probes_.Hit(*limit);
  return !limit;
}

bool Roster::HasUnclaimedBootstrap() const {
  const auto table = replicas().history().Nodes();
  return std::ranges::any_of(Members(), [&](NodeId machine) {
    const Branch& branch = truth_.histories().Of(machine);
    const NodeId node = cluster_.NodeOf(machine);
    const bool is_claimed = IsInAllMemberships(node) && table.contains(node) &&
                            node::EndpointOf(table.at(node)) == cluster_.EndpointOf(machine);
    return !IsInMainHistory(machine) && branch.parent == nullptr && !branch.is_import && !is_claimed;
  });
}

bool Roster::IsInAllMemberships(NodeId node) const {
  return std::ranges::all_of(replicas().Memberships(),
                             [&](const Membership& members) { return members.Contains(node); });
}

bool Roster::IsInMainHistory(NodeId machine) const { return truth_.histories().InMain(machine); }

bool Roster::IsInProduction(NodeId machine) const {
  if (!cluster_.Running(machine) || !IsInMainHistory(machine)) return false;
  // The memberships of an import name no cluster until its leader has recorded the directories.
  const auto has_id = [&, node = cluster_.Find(machine)](const Membership& one) {
    return one.identity.cluster == node->cluster() || one.identity == node->raft().membership().identity;
  };
  return std::ranges::any_of(WithoutForkParents(replicas().Memberships()), has_id);
}

// Given two histories, the operator discards that of a foreign cluster, or that of an old export.
bool Roster::IsDispensable(NodeId machine) const {
  const bool is_unrecorded =
      !cluster_.Running(machine) || cluster_.Find(machine)->raft().membership().identity.cluster == ClusterId();
  return !IsInMainHistory(machine) || (is_unrecorded && truth_.DirectoryOf(machine).is_imported);
}

bool Roster::MayHoldVote(NodeId machine) const {
  const Directory directory = truth_.DirectoryOf(machine);
  if (directory.health == DirectoryHealth::kEmpty) return false;
  const auto holds = [&](const Membership& membership) { return HoldsVote(directory, membership); };
  const std::vector<Membership> memberships = replicas().Memberships();
  return IsInMainHistory(machine) && std::ranges::any_of(memberships, holds) &&
         !IsReplacedInPair(cluster_, truth_, directory, memberships);
}

// A node's member is the machine that holds its vote. If none does, it is the machine at the node's recorded address.
void Roster::TrackReplacements() {
  if (cluster_.copy_count() == 0) return;
  const std::vector<Membership> memberships = replicas().Memberships();
  if (memberships.empty()) return;
  const auto table = replicas().history().Nodes();
  const auto holds_vote = [&](NodeId machine) {
    return IsInMainHistory(machine) && HoldsVote(truth_.DirectoryOf(machine), memberships.front());
  };
  for (const NodeId machine : cluster_.ids()) {
    const NodeId node = cluster_.NodeOf(machine);
    if (IsMember(machine) || holds_vote(MemberOf(node))) continue;
    const bool is_recorded = table.contains(node) && node::EndpointOf(table.at(node)) == cluster_.EndpointOf(machine);
    if (!holds_vote(machine) && !is_recorded) continue;
    world_.Note(Name(machine) + " takes the place of " + Name(MemberOf(node)));
    members_.at(node).machine = machine;
  }
}

void Roster::Retire(NodeId machine) {
  TrackReplacements();
  if (Contains(cluster_.ids(), machine) && !IsMember(machine) && !MayHoldVote(machine)) cluster_.Delete(machine);
}

void Roster::OnEmptying(NodeId machine) {
  const Directory directory = truth_.DirectoryOf(machine);
  const auto holds = [&](const Membership& membership) { return HoldsVote(directory, membership); };
  const bool is_needed = MayHoldVote(machine) && directory.health == DirectoryHealth::kSound &&
                         std::ranges::any_of(WithoutForkParents(replicas().Memberships()), holds);
  if (is_needed && !Tolerates(Hazard::kLoss, {machine}))
    verdict_.Broken(kAdviceIsSafe, Name(machine) + " holds a vote");
}

}  // namespace metasrv::sim
