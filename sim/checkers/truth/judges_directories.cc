// The part of `Judges` that tracks data directories as they are copied, replaced, imported and forked.
#include <algorithm>
#include <ranges>
#include <utility>

#include "common/check.h"
#include "sim/checkers/truth/judges.h"
#include "sim/cluster/restore.h"
#include "sim/model/fault_model.h"

namespace metasrv::sim {

Judges::Watched& Judges::At(NodeId machine) {
  const auto [at, is_new] = nodes_.try_emplace(machine);
  if (is_new) at->second.machine = at->second.id = machine;
  return at->second;
}

const DiskLedger* Judges::DiskOf(NodeId node) const {
  const auto found = nodes_.find(node);
  return found == nodes_.end() ? nullptr : &found->second.disk;
}

const DiskLedger* Judges::DiskOf(NodeId id, Incarnation recorded) const {
  // An imported directory has had several ids if crashes undid the first ones. The one with the longest log counts.
  const DiskLedger* longest = nullptr;
  for (const Watched& node : nodes_ | std::views::values) {
    if (node.id != id) continue;
    if (node.disk_name != Incarnation() && MatchesRecord(recorded, node.disk_name)) return &node.disk;
    for (const auto& [name, disk] : node.drawer) {
      const bool is_longer = longest == nullptr || disk.issued().end() > longest->issued().end();
      if (MatchesRecord(recorded, name) && is_longer) longest = &disk;
    }
    if (longest != nullptr) return longest;
  }
  return nullptr;
}

std::vector<Membership> Judges::Memberships() const {
  if (committed_.end() == LogIndex(0)) return membership_rule_.Possible(std::nullopt);
  return membership_rule_.Possible(committed_.IdAt(committed_.end().Prev()));
}

void Judges::OnCopied(NodeId machine, NodeId id, Incarnation inherited) {
  At(machine).id = id;
  At(machine).inherited = inherited;
}

void Judges::NameDisk(Watched& node, Incarnation name) {
  if (node.disk_name != Incarnation() && node.disk_name != name) node.drawer[node.disk_name] = node.disk;
  node.drawer.erase(name);
  node.disk_name = name;
}

void Judges::Shelve(Watched& node) {
  NameDisk(node, Incarnation());
  node.raft = nullptr;
  node.disk = DiskLedger();
  node.rotten = false;
  node.leads.reset();
  node.own_fork.reset();
  match_truth_.ForgetEverywhere(node.id);
  loyalty_.Forget(node.machine);
  promises_.OnCrashed(node.machine);
}

void Judges::OnDiskReplaced(NodeId id) {
  CHECK(At(id).raft == nullptr);
  Shelve(At(id));
}

void Judges::OnDiskWentBack(NodeId id) {
  At(id).disk = DiskLedger();
  match_truth_.Forgive(At(id).id);
  loyalty_.Forget(id);
}

void Judges::OnImported(NodeId id, const std::vector<Entry>& entries) {
  std::optional<LeaderId> previous;
  for (const Entry& entry : entries) {
    log_matching_.OnStored(id, previous, entry);
    membership_rule_.OnStored(entry);
    previous = entry.id.leader_id();
  }
}

void Judges::OnRestored(const Restored& restored) {
  restored_ = &restored;
  std::optional<LogId> last;
  for (const auto& [id, disk] : restored.disks) last = std::max(last, disk.log.last());
  membership_rule_.StartWith(last, restored.membership);
  for (const auto& [id, disk] : restored.disks) OnImported(id, {disk.log.entries.begin(), disk.log.entries.end()});
  history_.StartFrom(restored.disks.begin()->second.state, restored.applied, restored.import_point);
  if (restored.original) history_.StartAfter(*restored.original, last.value_or(LogId()).term);
  committed_.StartWith(restored.committed);
}

LogIndex Judges::SharedEnd(NodeId node) const {
  const Log& log = nodes_.at(node).raft->log();
  LogIndex end = std::min(committed_.end(), log.end());
  while (end > LogIndex(0) && !Holds(log, end.Prev(), committed_.LeaderAt(end.Prev()))) end = end.Prev();
  return end;
}

void Judges::StartAsFork(const Judges& parent, NodeId forking_node, const Entry& fork) {
  parent_ = &parent;
  restored_ = parent.restored_;
  if (restored_ != nullptr)
    history_.StartFrom(restored_->disks.begin()->second.state, restored_->applied, restored_->import_point);
  log_matching_.StartWith(parent.log_matching_, fork.id.index);
  membership_rule_.StartWith(fork.id, *fork.membership);
  std::vector<LeaderId> committed;
  const LogIndex end = std::min(parent.SharedEnd(forking_node), fork.id.index);
  for (LogIndex index; index < end; index = index.Next()) committed.push_back(parent.committed_.LeaderAt(index));
  committed_.StartWith(std::move(committed));
}

// Checks that no other directory stores the entry `fork` until it is durable on the node that began the fork. This
// needs its own check, because that node sends its first entries before they are durable.
void Judges::OnForkStored(Watched& node, const LogId& fork) {
  // A committed fork entry belongs to an ancestor cluster, and `node` is only catching up.
  if (fork.index < committed_.end()) return;
  if (!election_safety_.LeaderOf(fork.term)) node.own_fork = fork;
  for (const Watched& forking_node : nodes_ | std::views::values) {
    if (&forking_node == &node || forking_node.own_fork != fork || forking_node.disk.SurvivesCrash(fork)) continue;
    verdict_.Broken(kLeadDurable, Name(node.machine) + " follows a fork that a crash can take back");
  }
}

// Forgets the fork that `node` began if a crash has lost its entry.
void Judges::RetractLostFork(Watched& node) {
  if (!node.own_fork || node.disk.SurvivesCrash(*node.own_fork)) return;
  const auto fork = std::exchange(node.own_fork, std::nullopt);
  election_safety_.Forget(fork->term);
  log_matching_.Forget(fork->leader_id());
  membership_rule_.Forget(*fork);
}

void Judges::HandOver(NodeId id, Judges& other) {
  Watched& here = At(id);
  Watched& there = other.At(id);
  auto drawer = std::move(there.drawer);
  there = here;
  there.drawer = std::move(drawer);
  there.drawer.erase(there.disk_name);
  there.heard_of = false;
  there.leads.reset();
  other.monotonic_.OnRecovered(id, here.disk.issued().hard_state());
  Shelve(here);
}

}  // namespace metasrv::sim
