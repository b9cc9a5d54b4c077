#include "sim/checkers/truth/ground_truth.h"

#include <algorithm>
#include <ranges>
#include <string>

namespace metasrv::sim {
namespace {

// For this long after a copy is deleted, a leader may still act on the copy's last request.
constexpr Duration kLateRequestDelayMax = Duration::Seconds(5);

// If `node` is one of exactly two voters in one of the `memberships`, returns the other voter.
std::optional<NodeId> PartnerOf(NodeId node, const std::vector<Membership>& memberships) {
  for (const Membership& membership : memberships) {
    const NodeSet voters = membership.Voters();
    if (voters.size() == 2 && Contains(voters, node)) return Without(voters, node).front();
  }
  return std::nullopt;
}

// Returns whether `log` has `node` as a voter, but not the record of its directory.
bool LacksRecord(const LogImage& log, NodeId node) {
  for (const Entry& entry : std::views::reverse(log.entries)) {
    if (entry.kind == EntryKind::kMembership)
      return entry.membership->IsVoter(node) && RecordOf(*entry.membership, node) == Incarnation();
  }
  return false;
}

}  // namespace

GroundTruth::GroundTruth(io::World& world, Cluster& cluster, Histories& histories, Probes& probes)
    : world_(world), cluster_(cluster), histories_(histories), probes_(probes) {
  for (const NodeId machine : cluster.ids()) Reset(machine);
}

// --- Questions

std::optional<NodeId> GroundTruth::Leader() const {
  std::optional<NodeId> leader;
  Term highest;
  for (const NodeId machine : cluster_.ids()) {
    const node::Node* node = cluster_.Find(machine);
    if (node == nullptr || !node->raft().leads() || !histories_.InMain(machine)) continue;
    if (leader && node->raft().term() < highest) continue;
    leader = machine;
    highest = node->raft().term();
  }
  return leader;
}

DirectoryHealth GroundTruth::HealthOf(NodeId machine) const {
  const Storage& disk = cluster_.storage(machine);
  if (histories_.Of(machine).replicas.IsCorrupt(machine)) return DirectoryHealth::kCorruptState;
  if (disk.is_corrupt()) return DirectoryHealth::kCorruptLog;
  if (disk.lost_state()) return DirectoryHealth::kCorruptState;
  if (!Contains(cluster_.ids(), machine) || disk.DurableLog().end() < volumes_.at(machine).forgotten_end)
    return DirectoryHealth::kLost;
  return disk.IsEmpty() ? DirectoryHealth::kEmpty : DirectoryHealth::kSound;
}

Directory GroundTruth::DirectoryOf(NodeId machine) const {
  Directory directory = volumes_.at(machine).directory;
  directory.health = HealthOf(machine);
  if (HasOldDisk(machine)) directory.old_partner = old_volumes_.at(machine).directory.partner;
  return directory;
}

Situation GroundTruth::SituationOf(const Branch& branch) const {
  Situation situation{.memberships = branch.replicas.Memberships(), .directories = {}, .candidates = cluster_.nodes()};
  std::erase_if(situation.candidates, [this](NodeId node) { return cluster_.LearnsOnly(node); });
  for (const NodeId machine : cluster_.UsedWithin(kLateRequestDelayMax)) {
    const Branch& own = histories_.Of(machine);
    if (&own == &branch) situation.directories.push_back(DirectoryOf(machine));
    if (own.parent == &branch) situation.has_clone = true;
  }
  return situation;
}

// --- Directories

GroundTruth::Volume& GroundTruth::Reset(NodeId machine) {
  return volumes_[machine] = {.directory = {.machine = machine, .node = cluster_.NodeOf(machine)}};
}

void GroundTruth::Freeze(Volume& volume) const {
  if (!volume.frozen_end) volume.frozen_end = histories_.main().replicas.committed_end();
}

void GroundTruth::OnMembersImported(NodeId machine, const std::vector<Entry>& /*entries*/) {
  volumes_.at(machine).directory.is_imported = true;
}

void GroundTruth::OnRestored(const Restored& /*restored*/) {
  for (Volume& volume : volumes_ | std::views::values) volume.directory.is_imported = true;
}

void GroundTruth::OnOwnExportImported(NodeId machine, const Restored& /*restored*/) {
  volumes_.at(machine).is_unrecorded_import = std::ranges::any_of(cluster_.ids(), [&](NodeId other) {
    return LacksRecord(cluster_.storage(other).DurableLog(), cluster_.NodeOf(machine));
  });
}

void GroundTruth::OnEmptied(NodeId machine, Emptying how) {
  Volume old = volumes_.at(machine);
  Freeze(old);
  old_volumes_.erase(machine);
  if (HealthOf(machine) == DirectoryHealth::kSound && histories_.InMain(machine)) {
    if (!old.directory.partner)
      old.directory.partner = PartnerOf(old.directory.node, histories_.main().replicas.Memberships());
    old_volumes_[machine] = old;
  }
  Reset(machine).directory.is_moved = how == Emptying::kSetAside && old.directory.is_moved;
}

void GroundTruth::OnOldDiskReturned(NodeId machine, bool has_moved) {
  Volume& volume = volumes_.at(machine) = old_volumes_.at(machine);
  old_volumes_.erase(machine);
  volume.has_served = false;
  volume.directory.is_moved |= has_moved;
}

void GroundTruth::OnRolledBack(NodeId machine) {
  LogIndex& forgotten_end = volumes_.at(machine).forgotten_end;
  forgotten_end = std::max(forgotten_end, cluster_.storage(machine).IssuedLog().end());
}

void GroundTruth::OnMoved(NodeId machine) {
  volumes_.at(machine).directory.is_moved = true;
  Freeze(volumes_.at(machine));
}

void GroundTruth::OnCopied(NodeId original, NodeId copy) {
  Volume& volume = Reset(copy);
  volume.directory.is_moved = volume.directory.is_copy = true;
  volume.inherited = cluster_.storage(copy).IssuedLog().incarnation;
  volume.frozen_end = FrozenEnd(original);
  Freeze(volume);
}

// --- Running nodes

void GroundTruth::OnStep(NodeId machine, server::Step step) {
  if (step != server::Step::kServe) return;
  Volume& volume = volumes_.at(machine);
  if (volume.directory.is_moved && histories_.InMain(machine)) {
    probes_.Hit(volume.directory.is_copy ? Probe::k_copy_taken_in : Probe::k_moved_node_counted);
  } else if (!volume.has_served) {
    probes_.Hit(HasOldDisk(machine) ? Probe::k_voter_refilled : Probe::k_node_joined);
  }
  volume.has_served = true;
  volume.directory.is_moved = volume.directory.is_copy = false;
  volume.directory.partner.reset();
  volume.frozen_end.reset();
}

void GroundTruth::OnTrace(NodeId machine, const TraceEvent& event) {
  if (!IsElected(event) || !volumes_.at(machine).is_unrecorded_import) return;
  if (histories_.Find(cluster_.Find(machine)->cluster()) == &histories_.main()) probes_.Hit(Limit::kUnrecordedImport);
}

void GroundTruth::OnLogIssued(NodeId machine, const io::LogBatch& batch) {
  for (const Entry& entry : batch.append) NoteMembership(entry);
  Volume& volume = volumes_.at(machine);
  if (batch.incarnation && batch.incarnation != volume.inherited) volume.directory.ids.push_back(*batch.incarnation);
}

void GroundTruth::NoteMembership(const Entry& entry) {
  if (entry.kind != EntryKind::kMembership || entry.membership->IsJoint()) return;
  const bool is_change = stored_memberships_.empty() || stored_memberships_.rbegin()->second != *entry.membership;
  if (!stored_memberships_.emplace(entry.id, *entry.membership).second || !is_change) return;
  std::string text = "membership: voters";
  for (const NodeId voter : entry.membership->Voters()) text += " " + std::to_string(voter.value());
  if (!entry.membership->Learners().empty()) text += ", learners";
  for (const NodeId learner : entry.membership->Learners()) text += " " + std::to_string(learner.value());
  world_.Narrate(text);
}

}  // namespace metasrv::sim
