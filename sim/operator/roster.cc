#include "sim/operator/roster.h"

#include <algorithm>
#include <ranges>

#include "consensus/raft.h"
#include "sim/operator/votes.h"

namespace metasrv::sim {

Roster::Roster(io::World& world, Cluster& cluster) : world_(world), cluster_(cluster), board_(world, cluster) {
  for (const NodeId node : cluster.nodes()) members_[node] = {node};
}

std::vector<NodeId> Roster::Members() const {
  std::vector<NodeId> machines;
  for (const Member& member : members_ | std::views::values) machines.push_back(member.machine);
  return machines;
}

std::optional<NodeId> Roster::Leader() const {
  const auto leads = [this](NodeId machine) {
    return cluster_.Running(machine) && cluster_.Find(machine)->raft().leads() && !IsForeign(machine);
  };
  auto leaders = cluster_.ids() | std::views::filter(leads);
  if (leaders.empty()) return std::nullopt;
  return std::ranges::max(leaders, {}, [this](NodeId machine) { return cluster_.Find(machine)->raft().term(); });
}

bool Roster::IsInProduction(NodeId machine) const {
  if (!cluster_.Running(machine) || IsForeign(machine)) return false;
  // The memberships of an import name no cluster until its leader has recorded the directories.
  const auto has_id = [&, node = cluster_.Find(machine)](const Membership& one) {
    return one.identity.cluster == node->cluster() || one.identity == node->raft().membership().identity;
  };
  return std::ranges::any_of(WithoutForkParents(board_.Memberships()), has_id);
}

// Given two histories, the operator discards that of a foreign cluster, or that of an old export.
bool Roster::IsDispensable(NodeId machine) const {
  const bool is_unrecorded =
      !cluster_.Running(machine) || cluster_.Find(machine)->raft().membership().identity.cluster == ClusterId();
  return IsForeign(machine) || (is_unrecorded && board_.DirectoryOf(machine).is_imported);
}

// A node's member is the machine that holds its vote. If none does, it is the machine at the node's recorded address.
void Roster::Refresh() {
  board_.Refresh();
  if (cluster_.copy_count() == 0) return;
  const std::vector<Membership> memberships = board_.Memberships();
  if (memberships.empty()) return;
  const auto holds_vote = [&](NodeId machine) {
    return !IsForeign(machine) && HoldsVote(board_.DirectoryOf(machine), memberships.front());
  };
  for (const NodeId machine : cluster_.ids()) {
    const NodeId node = cluster_.NodeOf(machine);
    if (IsMember(machine) || holds_vote(MemberOf(node))) continue;
    if (!holds_vote(machine) && board_.AddressOf(node) != cluster_.EndpointOf(machine)) continue;
    world_.Note(Name(machine) + " takes the place of " + Name(MemberOf(node)));
    members_.at(node).machine = machine;
  }
}

void Roster::Retire(NodeId machine) {
  Refresh();
  if (!Contains(cluster_.ids(), machine) || IsMember(machine)) return;
  const auto directory_of = std::bind_front(&StatusBoard::DirectoryOf, &board_);
  if (IsForeign(machine) || !MayHoldVote(cluster_, machine, board_.Memberships(), directory_of))
    cluster_.Delete(machine);
}

}  // namespace metasrv::sim
