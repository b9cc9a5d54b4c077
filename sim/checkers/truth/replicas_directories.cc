// The part of Replicas that follows logs and directories as they are written, opened, replaced, imported and forked.
#include <ranges>
#include <utility>

#include "common/check.h"
#include "sim/checkers/invariants/promises.h"
#include "sim/checkers/invariants/state_machine_safety.h"
#include "sim/checkers/truth/replicas.h"
#include "sim/model/fault_model.h"

namespace metasrv::sim {
namespace {

// The disk in the machine has another directory id from now on. It still holds what it promised under the old one.
void NameDisk(Replica& replica, Incarnation id) {
  if (replica.disk_id != Incarnation() && replica.disk_id != id) replica.old_disks[replica.disk_id] = replica.disk;
  replica.old_disks.erase(id);
  replica.disk_id = id;
}

}  // namespace

const DiskLedger* Replicas::DiskOf(NodeId id, Incarnation recorded) const {
  // An imported directory has had several ids if crashes undid the first ones. The one with the longest log counts.
  const DiskLedger* longest = nullptr;
  for (const Replica& replica : replicas_ | std::views::values) {
    if (replica.id != id) continue;
    if (replica.disk_id != Incarnation() && MatchesRecord(recorded, replica.disk_id)) return &replica.disk;
    for (const auto& [old_id, disk] : replica.old_disks) {
      const bool is_longer = longest == nullptr || disk.issued().end() > longest->issued().end();
      if (MatchesRecord(recorded, old_id) && is_longer) longest = &disk;
    }
    if (longest != nullptr) return longest;
  }
  return nullptr;
}

void Replicas::Add(NodeId machine, NodeId id, Incarnation inherited) {
  At(machine).id = id;
  At(machine).inherited_id = inherited;
}

void Replicas::OnOpened(NodeId machine, const OpenedStores& stores) {
  Replica& replica = At(machine);
  const std::optional<StateSummary>& state = stores.state;
  replica.incarnation = stores.incarnation;
  replica.disk.Recover(stores.log);
  RetractLostFork(replica);
  const Incarnation id = stores.log.incarnation.value_or(Incarnation());
  NameDisk(replica, id == replica.inherited_id ? Incarnation() : id);
  replica.applied_end = state ? state->last.index.Next() : LogIndex(0);
  replica.leads.reset();
  replica.commit_end = LogIndex(0);
  observers_.Notify(&ReplicaObserver::OnRecovered, replica);
  observers_.Notify(&ReplicaObserver::OnOpened, replica);
  replica.is_corrupt = state && (replica.is_corrupt || replica.has_corrupt_view || stores.lost_state != nullptr);
  if (state) replica.disk.InstallState(state->last);
  if (replica.is_corrupt) {
    // A crash undoes the corruption if the row had not reached the disk. The sum of the rows shows that.
    history_.AdvanceTo(state->last);
    replica.is_corrupt = verdict_.failed() || state->last.index < history_.begin() ||
                         history_.At(state->last.index).row_sum != state->row_sum;
    if (state->is_marked) replica.quarantined_in = stores.incarnation;
  } else if (state) {
    CheckState(machine, state->last, state->row_sum, history_, verdict_);
  }
  if (stores.lost_state != nullptr) OnRecordCorrupted(machine);
}

void Replicas::OnLogIssued(NodeId machine, const io::LogBatch& batch) {
  Replica& replica = At(machine);
  Touch(replica);
  if (batch.incarnation) NameDisk(replica, *batch.incarnation);
  const auto before = batch.truncate_from || batch.reset_to ? std::optional(replica.disk.issued()) : std::nullopt;
  replica.disk.Issue(batch);
  for (const Entry& entry : batch.append) {
    const LogIndex index = entry.id.index;
    entries_.OnStored(machine, index == LogIndex(0) ? std::nullopt : replica.disk.issued().LeaderAt(index.Prev()),
                      entry);
    memberships_.OnStored(entry);
    if (BeginsFork(entry)) OnForkStored(replica, entry.id);
  }
  observers_.Notify(&ReplicaObserver::OnLogIssued, replica, batch, before ? &*before : nullptr);
}

void Replicas::RemoveDisk(Replica& replica) {
  NameDisk(replica, Incarnation());
  replica.raft = nullptr;
  replica.disk = DiskLedger();
  replica.is_corrupt = false;
  replica.leads.reset();
  replica.own_fork.reset();
  observers_.Notify(&ReplicaObserver::OnDiskRemoved, replica);
}

void Replicas::OnDiskReplaced(NodeId machine) {
  CHECK(At(machine).raft == nullptr);
  RemoveDisk(At(machine));
}

void Replicas::OnRolledBack(NodeId machine) {
  At(machine).disk = DiskLedger();
  observers_.Notify(&ReplicaObserver::OnRolledBack, At(machine));
}

void Replicas::OnMembersImported(NodeId machine, const std::vector<Entry>& entries) {
  std::optional<LeaderId> previous;
  for (const Entry& entry : entries) {
    entries_.OnStored(machine, previous, entry);
    memberships_.OnStored(entry);
    previous = entry.id.leader_id();
  }
}

void Replicas::OnRestored(const Restored& restored) {
  restored_ = &restored;
  std::optional<LogId> last;
  for (const auto& [id, disk] : restored.disks) last = std::max(last, disk.log.last());
  memberships_.StartWith(last, restored.membership);
  for (const auto& [id, disk] : restored.disks)
    OnMembersImported(id, {disk.log.entries.begin(), disk.log.entries.end()});
  history_.StartFrom(restored.disks.begin()->second.state, restored.applied, restored.import_point);
  if (restored.original) history_.StartAfter(*restored.original, last.value_or(LogId()).term);
  committed_.StartWith(restored.committed);
}

// --- Forks

LogIndex Replicas::SharedEnd(NodeId machine) const {
  const Log& log = replicas_.at(machine).raft->log();
  LogIndex end = std::min(committed_.end(), log.end());
  while (end > LogIndex(0) && !Holds(log, end.Prev(), committed_.LeaderAt(end.Prev()))) end = end.Prev();
  return end;
}

// Until a machine stores an entry of the fork that it follows, its log may end with uncommitted entries of the parent.
const LogMatching& Replicas::EntriesOf(NodeId machine) const {
  const LogOutline& log = replicas_.at(machine).disk.issued();
  const auto leader = log.end() == LogIndex(0) ? std::nullopt : log.LeaderAt(log.end().Prev());
  const Replicas* writer = this;
  while (leader && writer->parent_ != nullptr && writer->entries_.Find(*leader, log.end().Prev()) == nullptr)
    writer = writer->parent_;
  return writer->entries_;
}

void Replicas::StartAsFork(const Replicas& parent, NodeId forking_machine, const Entry& fork) {
  parent_ = &parent;
  restored_ = parent.restored_;
  if (restored_ != nullptr)
    history_.StartFrom(restored_->disks.begin()->second.state, restored_->applied, restored_->import_point);
  entries_.StartWith(parent.entries_, fork.id.index);
  memberships_.StartWith(fork.id, *fork.membership);
  std::vector<LeaderId> committed;
  const LogIndex end = std::min(parent.SharedEnd(forking_machine), fork.id.index);
  for (LogIndex index; index < end; index = index.Next()) committed.push_back(parent.committed_.LeaderAt(index));
  committed_.StartWith(std::move(committed));
}

// No other directory may store the entry `fork` until it is durable on the node that began the fork. This needs its own
// check, because that node sends its first entries before they are durable.
void Replicas::OnForkStored(Replica& replica, const LogId& fork) {
  // A committed fork entry belongs to an ancestor cluster, and the node is only catching up.
  if (fork.index < committed_.end()) return;
  if (!leaders_.LeaderOf(fork.term)) replica.own_fork = fork;
  for (const Replica& forking : replicas_ | std::views::values) {
    if (&forking == &replica || forking.own_fork != fork || forking.disk.SurvivesCrash(fork)) continue;
    verdict_.Broken(kLeadDurable, Name(replica.machine) + " follows a fork that a crash can take back");
  }
}

// Forgets the fork that the node began if a crash has lost its entry.
void Replicas::RetractLostFork(Replica& replica) {
  if (!replica.own_fork || replica.disk.SurvivesCrash(*replica.own_fork)) return;
  const auto fork = std::exchange(replica.own_fork, std::nullopt);
  leaders_.Forget(fork->term);
  entries_.Forget(fork->leader_id());
  memberships_.Forget(*fork);
}

void Replicas::HandOver(NodeId machine, Replicas& other) {
  Replica& here = At(machine);
  Replica& there = other.At(machine);
  auto old_disks = std::move(there.old_disks);
  there = here;
  there.old_disks = std::move(old_disks);
  there.old_disks.erase(there.disk_id);
  there.leads.reset();
  other.observers_.Notify(&ReplicaObserver::OnRecovered, there);
  RemoveDisk(here);
}

}  // namespace metasrv::sim
