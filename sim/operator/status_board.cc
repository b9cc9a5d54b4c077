#include "sim/operator/status_board.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "node/peers/addresses.h"

namespace metasrv::sim {

StatusBoard::StatusBoard(io::World& world, Cluster& cluster) : world_(world), cluster_(cluster) {
  for (const NodeId machine : cluster.ids()) disks_[machine] = {};
  cluster.observers().Add(*this);
}

// --- Reading the status

void StatusBoard::Refresh() {
  std::map<NodeId, node::NodeStatus> statuses;
  for (const NodeId machine : cluster_.ids()) {
    if (!cluster_.Running(machine)) continue;
    const node::Node& node = *cluster_.Find(machine);
    Disk& disk = disks_.at(machine);
    disk.cluster = statuses.emplace(machine, node.status()).first->second.cluster;
    if (!std::ranges::contains(disk.ids, node.raft().incarnation())) disk.ids.push_back(node.raft().incarnation());
  }
  for (const auto& [machine, status] : statuses) Classify(machine, status);
  for (const node::NodeStatus& status : statuses | std::views::values) NoteMemberships(status);
}

void StatusBoard::RefreshSoon() {
  world_.After(Duration(), [this] { Refresh(); });
}

void StatusBoard::Classify(NodeId machine, const node::NodeStatus& status) {
  if (is_production_.empty()) {
    const bool is_first = has_imported_ ? disks_.at(machine).is_imported : status.last_applied.has_value();
    if (is_first && !cluster_.IsNeighbour(machine)) is_production_[status.cluster] = true;
    return;
  }
  const Membership& membership = status.raft.membership;
  if (membership.identity.cluster == ClusterId() || is_production_.contains(membership.identity.cluster)) return;
  Situation known{.memberships = Memberships(), .directories = {}};
  for (const NodeId other : cluster_.ids()) known.directories.push_back(DirectoryOf(other));
  is_production_[membership.identity.cluster] =
      membership.identity.fork && IsProduction(membership.identity.fork->parent) && IsContinuedBy(known, membership);
}

void StatusBoard::NoteMemberships(const node::NodeStatus& status) {
  if (!IsProduction(status.cluster)) return;
  if (status.last_applied > applied_ && status.applied_membership_id) {
    applied_ = status.last_applied;
    applied_membership_ = status.applied_membership;
    nodes_ = status.nodes;
  }
  if (status.raft.membership_id) later_memberships_.emplace(*status.raft.membership_id, status.raft.membership);
  std::erase_if(later_memberships_, [this](const auto& later) {
    return applied_ && (later.first.index <= applied_->index || later.first.term < applied_->term);
  });
}

// --- Questions

bool StatusBoard::IsProduction(ClusterId cluster) const {
  return is_production_.contains(cluster) && is_production_.at(cluster);
}

bool StatusBoard::IsForeign(NodeId machine) const {
  const ClusterId cluster = disks_.at(machine).cluster;
  return cluster_.IsNeighbour(machine) || (is_production_.contains(cluster) && !IsProduction(cluster));
}

std::vector<Membership> StatusBoard::Memberships() const {
  std::vector<Membership> memberships(std::from_range, later_memberships_ | std::views::values);
  if (applied_membership_) memberships.insert(memberships.begin(), *applied_membership_);
  return memberships;
}

std::optional<Endpoint> StatusBoard::AddressOf(NodeId node) const {
  return nodes_.contains(node) ? std::optional(node::EndpointOf(nodes_.at(node))) : std::nullopt;
}

Directory StatusBoard::DirectoryOf(NodeId machine) const {
  return {.machine = machine,
          .node = cluster_.NodeOf(machine),
          .ids = disks_.at(machine).ids,
          .health = cluster_.storage(machine).LooksEmpty() ? DirectoryHealth::kEmpty : DirectoryHealth::kSound,
          .is_imported = disks_.at(machine).is_imported};
}

bool StatusBoard::HasOtherDirectory(NodeId machine) const {
  return disks_.at(machine).was_put_back || cluster_.WasCopied(cluster_.NodeOf(machine));
}

// --- Events

void StatusBoard::OnMembersImported(NodeId machine, const std::vector<Entry>& /*entries*/) {
  has_imported_ = disks_.at(machine).is_imported = true;
}

void StatusBoard::OnRestored(const Restored& /*restored*/) {
  has_imported_ = true;
  for (Disk& disk : disks_ | std::views::values) disk.is_imported = true;
}

void StatusBoard::OnEmptied(NodeId machine, Emptying /*how*/) {
  old_disks_[machine] = std::exchange(disks_.at(machine), {});
}

void StatusBoard::OnOldDiskReturned(NodeId machine, bool /*has_moved*/) {
  Disk& disk = disks_.at(machine) = old_disks_.at(machine);
  disk.has_served = false;
  disk.was_put_back = true;
}

void StatusBoard::OnNodeStarted(NodeId /*machine*/) { RefreshSoon(); }

void StatusBoard::OnStep(NodeId machine, server::Step step) {
  if (step != server::Step::kServe) return;
  disks_.at(machine).has_served = true;
  disks_.at(machine).was_put_back = false;
  RefreshSoon();
}

}  // namespace metasrv::sim
