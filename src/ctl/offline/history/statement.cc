#include "ctl/offline/history/statement.h"

#include <algorithm>
#include <utility>

#include "sm/read.h"

namespace metasrv::ctl {
namespace {

// Where a second statement could write the same as the rest of the first, a longer pause than this raises a doubt.
constexpr std::uint64_t kPromptMillis = 5'000;
constexpr std::size_t kQueriesBetweenSweepsMin = 1'024;

std::shared_ptr<Statement> NewStatement(std::optional<Statement::Doubt> doubt = std::nullopt) {
  return std::make_shared<Statement>(Statement{.doubt = std::move(doubt)});
}

bool IsCommit(const ObjectEvent& event) {
  return event.kind == ObjectEvent::Kind::kUpdated && event.before && event.after;
}

}  // namespace

void StatementFinder::OnBase(const sm::Reader& state) {
  locks_.clear();
  sm::PrefixScan scan(state, LockChange::kPrefix, WallMillis());
  while (const auto item = scan.Next()) {
    if (const auto lock = LockChange::Of(item->key(), &item->value()))
      locks_[lock->table].queue[lock->revision] = {.record = lock->record.value(), .is_inherited = true};
  }
}

StatementRef StatementFinder::Add(const archive::TimedEntry& entry, const sm::Applied& applied) {
  index_ = entry.entry.id.index;
  time_ = entry.time;
  const EntryEvents events = EntryEvents::Of(entry, applied);
  for (const LockChange& change : events.locks) ChangeLock(change);
  Ref statement;
  if (events.has_write && events.query_id.empty()) {
    statement = Continued(events);
  } else if (events.has_write) {
    statement = WithQueryId(events.query_id);
    statement->has_origin_id = true;
    for (const ObjectEvent& event : events.objects) {
      Lock* const lock = HolderOf(event.object);
      if (lock == nullptr || lock->record.query_id != events.query_id) continue;
      lock->own = statement;
      statement->sql_user = lock->record.sql_user;
    }
  }
  LeaveOpen(events, events.query_id.empty() ? statement : nullptr);
  if (statement != nullptr) statement->entries.push_back(index_);
  return statement;
}

void StatementFinder::Finish(WallMillis now) {
  const auto mark = [](const Ref& statement) {
    if (statement != nullptr && !statement->doubt) statement->doubt = {DoubtKind::kUnfinished};
  };
  for (const auto& [table, locks] : locks_) {
    for (const auto& [revision, lock] : locks.queue) {
      if (lock.record.expires_at >= now) mark(lock.own);
    }
  }
  for (const auto& [object, open] : open_) {
    if (open.stage == Open::Stage::kHidden) mark(open.statement);
  }
}

StatementFinder::Ref StatementFinder::WithQueryId(const std::string& id) {
  const auto found = by_query_.find(id);
  if (Ref known = found == by_query_.end() ? nullptr : found->second.lock()) return known;
  Ref statement = NewStatement();
  statement->query_id = id;
  Register(statement);
  return statement;
}

void StatementFinder::Register(const Ref& statement) {
  if (statement->query_id.empty()) return;
  if (statement->query_id == wanted_query_) wanted_ = statement;
  if (queries_until_sweep_-- == 0) {
    std::erase_if(by_query_, [](const auto& query) { return query.second.expired(); });
    queries_until_sweep_ = std::max(by_query_.size(), kQueriesBetweenSweepsMin);
  }
  by_query_[statement->query_id] = statement;
}

StatementFinder::Lock* StatementFinder::HolderOf(const std::string& table) {
  const auto found = locks_.find(table);
  return found == locks_.end() || found->second.queue.empty() ? nullptr : &found->second.queue.begin()->second;
}

// MERGE and MODIFY COLUMN commit what INSERT and other ALTERs commit without a lock. Such a commit is the holder's only
// if the holder has made no other.
void StatementFinder::ChangeLock(const LockChange& change) {
  TableLocks& locks = locks_[change.table];
  if (change.record) {
    locks.queue[change.revision].record = *change.record;
    return;
  }
  const auto released = locks.queue.extract(change.revision);
  if (!released) return;
  const Lock& lock = released.mapped();
  if (lock.own != nullptr) {
    locks.last_holder = lock.own;
  } else if (lock.commits == 1 && !lock.is_inherited && !locks.HasCommitted(lock)) {
    Attribute(lock.last, lock.record);
    locks.last_holder = lock.last;
  }
}

void StatementFinder::Attribute(const Ref& statement, const LockRecord& lock) {
  statement->sql_user = lock.sql_user;
  statement->query_id = lock.query_id;
  Register(statement);
}

StatementFinder::Ref StatementFinder::Continued(const EntryEvents& events) {
  for (const ObjectEvent& event : events.objects) {
    if (const Open* const hidden = FindOpen(event.object, {Open::Stage::kHidden})) return hidden->statement;
    if (event.kind == ObjectEvent::Kind::kUndropped && events.removes_id_list)
      return NewStatement({{DoubtKind::kBeforeBase}});
  }
  Ref statement;
  if (events.objects.size() == 1) {
    statement = ContinuedByObject(events.objects.front(), events);
  } else if (events.objects.empty() && !events.owners.empty()) {
    statement = ContinuedByOwner(events.owners.front(), events);
  } else if (events.objects.empty() && !events.files_removed_from.empty()) {
    statement = ContinuedByFiles(events.files_removed_from);
  }
  return statement != nullptr ? statement : NewStatement();
}

StatementFinder::Ref StatementFinder::ContinuedByObject(const ObjectEvent& event, const EntryEvents& events) {
  using enum Open::Stage;
  if (event.kind == ObjectEvent::Kind::kDropped) {
    const Open* const open = FindOpen(event.object, {kDisowned, kHandedOver});
    return open == nullptr ? nullptr : open->stage == kDisowned ? open->statement : JoinIfPrompt(*open);
  }
  if (!IsCommit(event)) return nullptr;
  if (event.after->is_dropped()) {
    const Open* const dropped = FindOpen(event.object, {kDropped});
    if (dropped == nullptr) return NewStatement({{DoubtKind::kBeforeBase}});
    return event.after->rows == 0 ? dropped->statement : nullptr;
  }
  Lock* const lock = HolderOf(event.object);
  // COPY takes no table lock.
  if (lock == nullptr || events.adds_files) return nullptr;
  Ref statement = UnderLock(event, *lock);
  if (statement != lock->last) lock->snapshot_time = event.before->SnapshotTime();
  lock->last = statement;
  ++lock->commits;
  return statement;
}

// INSERT and most ALTERs take no lock, and a lock is released only after its statement has ended. So a lock can enclose
// the commits of other statements. The holder changes the number of rows in at most one commit, and may then compact.
StatementFinder::Ref StatementFinder::UnderLock(const ObjectEvent& commit, Lock& lock) {
  using enum TableWrite;
  const TableWrite write = WriteBetween(commit.before.value(), commit.after.value());
  const bool follows_only_appends = lock.has_only_appends;
  lock.has_only_appends &= write == kAppend;
  if (write == kDefinition || (write == kAppend && lock.own == nullptr)) return NewStatement();
  if (write == kCompaction && lock.own != nullptr && lock.last == lock.own) return lock.own;
  if (lock.last != nullptr && !(write == kDeletion && follows_only_appends))
    return NewStatement({{DoubtKind::kSharedLock, lock.last->entries.back(), lock.snapshot_time}});
  if (write == kOverwrite) return NewStatement();
  const TableLocks& locks = locks_.at(commit.object);
  lock.own = write != kDeletion && locks.HasCommitted(lock) ? locks.last_holder : NewStatement();
  Attribute(lock.own, lock.record);
  if (write == kDeletion) return lock.own;
  if (lock.is_inherited) lock.own->doubt = {DoubtKind::kBeforeBase};
  if (const Open* const added = FindOpen(commit.object, {Open::Stage::kColumnToFill}))
    lock.own->doubt = {DoubtKind::kFilledColumn, added->statement->entries.back(), added->snapshot_time};
  return lock.own;
}

StatementFinder::Ref StatementFinder::ContinuedByOwner(const OwnerEvent& event, const EntryEvents& events) {
  using enum Open::Stage;
  if (event.kind == OwnerEvent::Kind::kDeleted) {
    if (const Open* const dropped = FindOpen(event.object, {kDropped})) return dropped->statement;
    // A table loses its owner only after its drop.
    return event.object.starts_with(kTableRecords) ? NewStatement({{DoubtKind::kBeforeBase}}) : nullptr;
  }
  if (const Open* const open = FindOpen(event.object, {kCreated, kHidden}))
    return open->stage == kHidden ? open->statement : JoinIfPrompt(*open);
  if (const Open* const replaced = FindOpen(event.object, {kReplaced})) {
    // Only a function has an ALTER that writes the same as CREATE OR REPLACE.
    if (!event.object.starts_with("__fd_udfs/")) return JoinIfPrompt(*replaced);
    const bool is_prompt = time_.value() <= replaced->time.value() + kPromptMillis;
    return is_prompt ? BesideInDoubt(*replaced, DoubtKind::kReplacedOwner) : nullptr;
  }
  const Open* const role = events.touches_role ? nullptr : FindOpen(event.handed_over_by, {kHandedOver});
  return role == nullptr ? nullptr : JoinIfPrompt(*role);
}

StatementFinder::Ref StatementFinder::ContinuedByFiles(const std::string& table) {
  const Lock* const lock = HolderOf(table);
  if (lock != nullptr && lock->own != nullptr) return lock->own;
  if (const Open* const open = FindOpen(table, {Open::Stage::kEmptied, Open::Stage::kDropped}))
    return JoinIfPrompt(*open);
  if (lock == nullptr) return nullptr;
  if (lock->last == nullptr) return lock->is_inherited ? NewStatement({{DoubtKind::kBeforeBase}}) : nullptr;
  return BesideInDoubt({Open::Stage::kEmptied, lock->last, time_}, DoubtKind::kSharedLock);
}

// `statement` is null if the entry can have no continuation.
void StatementFinder::LeaveOpen(const EntryEvents& events, const Ref& statement) {
  using enum Open::Stage;
  for (const ObjectEvent& event : events.objects) {
    const bool is_dropped = event.after && event.after->is_dropped();
    if (statement != nullptr && IsCommit(event) && is_dropped) continue;
    const bool was_disowned = FindOpen(event.object, {kDisowned, kHandedOver}) != nullptr;
    open_.erase(event.object);
    if (statement == nullptr) continue;
    const auto open = [&](Open::Stage stage) {
      open_[event.object] = {stage, statement, time_, event.before ? event.before->SnapshotTime() : ""};
    };
    if (event.kind == ObjectEvent::Kind::kCreated) {
      if (!event.after || !event.after->is_view) open(is_dropped ? kHidden : kCreated);  // A view gets no owner.
    } else if (event.kind == ObjectEvent::Kind::kDropped) {
      if (!was_disowned) open(kDropped);
    } else if (IsCommit(event)) {
      if (event.after->rows == 0 && event.after->snapshot != event.before->snapshot) open(kEmptied);
      if (AddsColumnToFill(*event.before, *event.after)) open(kColumnToFill);
    } else if (event.object.starts_with("__fd_udfs/") || event.object.starts_with("__fd_stages/")) {
      open(kReplaced);
    }
  }
  for (const OwnerEvent& event : events.owners) {
    if (FindOpen(event.object, {kCreated, kReplaced}) != nullptr) open_.erase(event.object);
    if (statement == nullptr || !events.objects.empty()) continue;
    if (event.kind == OwnerEvent::Kind::kDeleted && FindOpen(event.object, {kDropped}) == nullptr)
      open_[event.object] = {kDisowned, statement, time_};
    if (!event.handed_over_by.empty() && !events.touches_role)
      open_[event.handed_over_by] = {kHandedOver, statement, time_};
  }
}

StatementFinder::Open* StatementFinder::FindOpen(const std::string& object, std::initializer_list<Open::Stage> stages) {
  const auto found = open_.find(object);
  return found != open_.end() && std::ranges::contains(stages, found->second.stage) ? &found->second : nullptr;
}

StatementFinder::Ref StatementFinder::JoinIfPrompt(const Open& open) {
  return time_.value() <= open.time.value() + kPromptMillis ? open.statement : BesideInDoubt(open, DoubtKind::kLate);
}

StatementFinder::Ref StatementFinder::BesideInDoubt(const Open& open, DoubtKind kind) const {
  open.statement->doubt = {kind, index_};
  return NewStatement({{kind, open.statement->entries.back()}});
}

std::string DoubtText(const Statement::Doubt& doubt) {
  using enum Statement::Doubt::Kind;
  const std::string other = "entry " + std::to_string(doubt.other.value());
  switch (doubt.kind) {
    case kSharedLock: return "its table lock also encloses " + other + ", which may be another statement's";
    case kFilledColumn: return "it may only fill the column that " + other + " has added";
    case kReplacedOwner: return "it and " + other + " may be one CREATE OR REPLACE, or an ALTER and a GRANT";
    case kLate: return "it and " + other + " look like one statement, but are more than 5 s apart";
    case kUnfinished: return "it has not ended where the history does";
    case kBeforeBase: return "it has begun before the history does";
  }
  std::unreachable();
}

}  // namespace metasrv::ctl
