#include "ctl/offline/history/planner.h"

#include <algorithm>

#include "common/escape.h"
#include "common/result.h"
#include "common/space_text.h"
#include "ctl/offline/catalog/consistency.h"
#include "ctl/offline/catalog/table_record.h"
#include "sm/cascade_keys.h"
#include "sm/layout.h"
#include "sm/read.h"

namespace metasrv::ctl {
namespace {

constexpr std::size_t kEntriesNamedMax = 20;
constexpr std::size_t kSamplesMax = 100;
constexpr std::size_t kBytesPerKey = 512;  // the estimated overhead, in addition to the key and its values

// Returns the id of the owner that the change removes.
std::optional<std::uint64_t> EndedIdOf(const KeyChange& change) {
  return change.after == nullptr ? CascadeIds::Of(change.before.get()).own : std::nullopt;
}

bool ExpiresWithTargets(const KeyUndo& undo, const sm::Reader& state) {
  const auto id = CascadeIds::Of(undo.written.get()).own;
  return id && id == CascadeIds::Of(undo.old.get()).own && undo.written->meta().has_expire_at() &&
         sm::PrefixScan(state, sm::LinkKey(*id, ""), WallMillis()).NextStored();
}

std::vector<std::string> KeysNeededBy(std::string_view key, const DecodedRecord& record) {
  return record == nullptr ? std::vector<std::string>() : NeededKeys(key, record->data());
}

// A flashback or an undo cuts the later snapshots out of a table's chain. Time travel then finds an earlier one.
void NoteFlashback(const KeyChange& change, KeyUndo& undo) {
  if (!change.key.starts_with(kTableRecords)) return;
  const auto old = TableRecord::Of(undo.old.get());
  const auto now = TableRecord::Of(change.after.get());
  if (!old || !now) return;
  undo.is_flashed_back =
      now->snapshot != old->snapshot && (undo.is_flashed_back || now->SnapshotTime() < old->SnapshotTime());
}

}  // namespace

void Planner::Add(const archive::TimedEntry& entry, const sm::Applied& applied, bool is_selected) {
  if (!oldest_) oldest_ = applied.id.index;
  if (is_selected) selected_.push_back(applied.id.index);
  if (IsOverLimit()) return;
  if (is_selected && ChangesSelectedObject(entry, applied)) {
    TakeSelected(entry, applied);
  } else {
    TakeOther(entry, applied);
  }
}

Refusable<UndoPlan> Planner::Finish(const sm::Reader& state, const Statement* statement) && {
  RETURN_IF_ERROR(CheckIsWhole());
  if (!obstacle_.empty()) return std::unexpected(RefuseUnknown(obstacle_));
  std::erase_if(plan_.keys, [this](const auto& key) { return IsWithoutEffect(key.second); });
  if (std::ranges::all_of(plan_.keys, [](const auto& key) { return key.second.IsRewrite(); })) {
    const char* const others = plan_.kept_writes > 0 ? "locks, leases and id generators" : "records that have expired";
    return std::unexpected(Refusal(Refusal::kNoChange, selection_.name + " has changed no key, or only " + others +
                                                           "; `history` lists the changes."));
  }
  RETURN_IF_ERROR(CheckIsUnambiguous());
  for (auto& [key, undo] : plan_.keys) {
    if (IsInUnknownKeySpace(key) && !undo.IsRewrite()) {
      return std::unexpected(RefuseUnknown("this version does not know Databend's key " + key +
                                           ", and so not whether its old value is safe. Use a newer databend-metactl"));
    }
    AddWarning(key, undo);
    if (IsFence(key) && BeginsObject(key, undo.old.get(), undo.written.get()))
      undo.fence_seq = sm::GetRecord(state, key, WallMillis()).value_or(meta::SeqV()).seq();
    undo.expires_with_targets = ExpiresWithTargets(undo, state);
    const auto name = key.starts_with(kTableRecords) || IdListKeyOf(key) ? names_.ObjectOf(key) : std::nullopt;
    if (name) plan_.present_names.emplace(key, *name);
  }
  plan_.name = selection_.name;
  plan_.is_statement = statement != nullptr;
  if (statement != nullptr) plan_.doubt = statement->doubt;
  plan_.owners = std::move(owners_).Finish(state);
  TakeDependents();
  TakeSamples(state);
  plan_.nodes = sm::ReadNodes(state);
  return std::move(plan_);
}

// A rewrite with the same value does not count, because it accompanies the change of another object.
bool Planner::ChangesSelectedObject(const archive::TimedEntry& entry, const sm::Applied& applied) {
  if (selection_.filter.object.is_empty()) return true;
  bool is_changed = false;
  std::optional<std::string> undecided_by;
  VisitTracedChanges(applied, entry.time, {}, [&](const KeyChange& change) {
    if (!IsClientWrite(change, entry.time) || IsSameContent(change.before.get(), change.after.get())) return;
    const auto object = SelectedObject(selection_.filter.object, change, names_);
    if (object && selected_objects_.size() < 2) selected_objects_.insert(*object);
    is_changed |= object.has_value();
    if (!object && !undecided_by) undecided_by = UndecidedBy(selection_.filter.object, change, names_);
  });
  if (!is_changed && undecided_by) {
    obstacle_ = *undecided_by + " cannot be decoded, so entry " + std::to_string(applied.id.index.value()) +
                " may change that object or another. Select the entries by their indexes";
  }
  return is_changed;
}

Refusable<> Planner::CheckIsUnambiguous() const {
  if (selected_objects_.size() < 2) return {};
  const std::string both = selected_objects_.begin()->Text() + " and " + selected_objects_.rbegin()->Text();
  return std::unexpected(Refusal(Refusal::kAmbiguous, "the name fits both " + Printable(both) +
                                                          ". Write a table as DATABASE.TABLE, and add --tenant."));
}

Refusal Planner::RefuseUnknown(const std::string& because) const {
  return {Refusal::kUnknown, selection_.name + " cannot be undone, because " + Printable(because) + "."};
}

void Planner::TakeSelected(const archive::TimedEntry& entry, const sm::Applied& applied) {
  const EntryOperations operations(CommandIn(entry.entry));
  bool has_written = false;
  VisitTracedChanges(applied, entry.time, {}, [&](const KeyChange& change) {
    if (IsOverLimit()) return;
    if (!IsClientWrite(change, entry.time)) return TakeExpiry(change, entry);
    NoteDeletedRecord(change);
    const bool is_in_prefix = change.key.starts_with(selection_.filter.prefix);
    if (const auto id = EndedIdOf(change))
      owners_.AddEnded(*id, {change.key, !is_in_prefix && !change.before->meta().has_expire_at()});
    if (sm::IsReservedKey(change.key)) {
      if (is_in_prefix && operations.writes_reserved_keys())
        obstacle_ = "clients can no longer write its key " + change.key + ". Leave it out with --prefix";
      return;
    }
    if (!is_in_prefix) return NoteLeftOut(change);
    has_written = true;
    TakeChange(change, operations.TraitsOf(change), entry.time);
  });
  if (has_written && ++plan_.entry_count <= kEntriesNamedMax) plan_.entries.push_back(EntryStamp::Of(entry));
}

void Planner::NoteEnded(const KeyChange& change) {
  if (const auto id = EndedIdOf(change); id && owners_.IsWanted(*id)) owners_.AddEnded(*id, {change.key});
}

void Planner::NoteLeftOut(const KeyChange& change) {
  if (change.taken_by == nullptr || !plan_.keys.contains(change.taken_by->key)) return;
  plan_.warnings.try_emplace(change.taken_by->key,
                             "its targets outside the prefix do not come back, such as " + change.key);
}

// Returns null unless the plan reverts the key so far.
KeyUndo* Planner::FindRevertible(const std::string& key) {
  const auto found = plan_.keys.find(key);
  return found != plan_.keys.end() && found->second.is_revertible ? &found->second : nullptr;
}

// Handles the expiry of a record, or of its owner. A target comes back if the selected entries have caused its loss:
// they have bound it to that owner, or made the owner expire. Any other target would be gone without them too.
void Planner::TakeExpiry(const KeyChange& change, const archive::TimedEntry& entry) {
  NoteEnded(change);
  const CascadeIds ids = CascadeIds::Of(change.before.get());
  KeyUndo* undo = FindRevertible(change.key);
  if (!IsExpiry(change, entry.time)) {
    const bool was_bound_before = undo == nullptr || CascadeIds::Of(undo->old.get()).owner == ids.owner;
    if (was_bound_before && !outliving_ids_.contains(ids.owner.value())) {
      if (undo != nullptr) undo->old = undo->written = nullptr;
      return;
    }
    if (!change.key.starts_with(selection_.filter.prefix)) return NoteLeftOut(change);
    TakeChange(change, {}, entry.time);
    undo = FindRevertible(change.key);
  }
  if (undo == nullptr || !ids.own || CascadeIds::Of(undo->old.get()).own != ids.own) return;
  outliving_ids_.insert(*ids.own);
  owners_.AddEnded(*ids.own, {change.key});
}

void Planner::TakeChange(const KeyChange& change, WriteTraits traits, WallMillis time) {
  const auto [slot, is_new] = plan_.keys.try_emplace(change.key);
  KeyUndo& undo = slot->second;
  const auto size = [](const DecodedRecord& record) { return record == nullptr ? 0 : record->data().size(); };
  bytes_ -= size(undo.old) + size(undo.written);
  // The undo goes back only to the last change that is not revertible. So a counter that was dropped or reset is
  // restored with the last value that it has issued.
  if (!undo.is_revertible) undo.old = Visible(change.before, limits_.now) == nullptr ? nullptr : change.before;
  undo.is_interleaved |= undo.later && !IsSameContent(Visible(undo.written, time), Visible(change.before, time));
  undo.written = change.after;
  NoteFlashback(change, undo);
  if (change.after == nullptr) undo.is_vacuumed |= !DropTimeOf(change.key, change.before->data()).empty();
  for (const DecodedRecord& record : {change.before, change.after}) owners_.Want(record.get());
  undo.object = names_.ObjectOf(change.key);
  undo.is_counter |= traits.is_counter;
  traits.is_counter = undo.is_counter;
  undo.is_revertible = IsRevertible(change.key, undo.old.get(), undo.written.get(), traits);
  bytes_ += (is_new ? kBytesPerKey + change.key.size() : 0) + size(undo.old) + size(undo.written);
}

void Planner::TakeOther(const archive::TimedEntry& entry, const sm::Applied& applied) {
  if (plan_.keys.empty()) return;
  bool has_changed_a_key = false;
  VisitTracedChanges(applied, entry.time, {}, [&](const KeyChange& change) {
    if (IsOverLimit()) return;
    if (!IsClientWrite(change, entry.time)) return TakeExpiry(change, entry);
    NoteEnded(change);
    KeyUndo* const undo = FindRevertible(change.key);
    if (undo != nullptr && IsTouch(change.key, change.before.get(), change.after.get())) {
      if (IsSameContent(undo->written.get(), change.before.get())) undo->written = change.after;
      return;
    }
    if (undo != nullptr && !undo->repeated) undo->repeated = applied.id.index;
    if (IsSameContent(change.before.get(), change.after.get())) return;
    NoteDeletedRecord(change);
    NoteNeeds(change, entry);
    if (undo == nullptr) return;
    has_changed_a_key = true;
    NoteFlashback(change, *undo);
    if (!undo->later) undo->later = applied.id.index;
    undo->latest = applied.id.index;
  });
  if (has_changed_a_key && ++plan_.later_count <= kEntriesNamedMax)
    plan_.later_entries.push_back(EntryStamp::Of(entry));
}

// Updates `needs_` with the dependencies that `change` adds or removes on objects that the undo would remove.
void Planner::NoteNeeds(const KeyChange& change, const archive::TimedEntry& entry) {
  const std::vector<std::string> before = KeysNeededBy(change.key, change.before);
  const std::vector<std::string> after = KeysNeededBy(change.key, change.after);
  for (const std::string& needed : before) {
    if (std::ranges::count(after, needed) == 0) needs_.erase({change.key, needed});
  }
  for (const std::string& needed : after) {
    if (std::ranges::count(before, needed) > 0 || !plan_.keys.contains(needed)) continue;
    const KeyUndo& undo = plan_.keys.at(needed);
    if (!BeginsObject(needed, undo.old.get(), undo.written.get())) continue;
    if (needs_.try_emplace({change.key, needed}, EntryStamp::Of(entry)).second) bytes_ += kBytesPerKey;
  }
}

// A record that the undo also reverts counts as a dependent only if its old value needs the object too.
void Planner::TakeDependents() {
  for (const auto& [need, entry] : needs_) {
    const auto& [key, needed] = need;
    const auto own = plan_.keys.find(key);
    if (own == plan_.keys.end() || std::ranges::count(KeysNeededBy(key, own->second.old), needed) > 0)
      plan_.dependents.push_back({key, names_.ObjectOf(key), needed, entry});
  }
  std::ranges::stable_sort(plan_.dependents, {}, [](const UndoPlan::Dependent& one) { return one.entry.index; });
}

void Planner::AddWarning(const std::string& key, const KeyUndo& undo) {
  if (std::string warning = DeletedFilesText(key, undo.old.get(), undo.written.get()); !warning.empty())
    plan_.warnings[key] = std::move(warning);
  if (!undo.repeated || undo.IsRewrite() || IsFence(key)) return;
  plan_.warnings.try_emplace(key, "entry " + std::to_string(undo.repeated->value()) +
                                      " has written this key since, but it has the same value again");
}

void Planner::NoteDeletedRecord(const KeyChange& change) {
  const KeySpace* const space = change.after == nullptr ? KeySpaceOf(change.key) : nullptr;
  if (space != nullptr && space->role == KeySpace::Role::kRecord && plan_.deleted_records.insert(change.key).second)
    bytes_ += kBytesPerKey;
}

// Fails if the plan is incomplete: it has exceeded the memory limit, or the replay began too late.
Refusable<> Planner::CheckIsWhole() const {
  if (IsOverLimit()) {
    return std::unexpected(Refusal(Refusal::kTooLarge, "the values of " + selection_.name + " need more than " +
                                                           DescribeBytes(limits_.bytes_max) + " of memory. Undo it " +
                                                           "in parts, with --prefix or a shorter range."));
  }
  const auto first = selection_.first.target.index;
  if (!first || (oldest_ && *oldest_ <= *first)) return {};
  return std::unexpected(
      Refusal(Refusal::kUnknown,
              selection_.first.Text() + " is part of the oldest full backup, so its old values are not known."));
}

// Returns whether the plan can drop the key. Also counts the keys that are not revertible.
bool Planner::IsWithoutEffect(const KeyUndo& undo) {
  if (undo.is_revertible) return undo.old == nullptr && Visible(undo.written, limits_.now) == nullptr;
  ++plan_.kept_writes;
  return true;
}

void Planner::TakeSamples(const sm::Reader& state) {
  const WallMillis hides_all_with_expiry(UINT64_MAX);
  sm::PrefixScan scan(state, "", hides_all_with_expiry);
  while (plan_.samples.size() < kSamplesMax) {
    auto item = scan.Next();
    if (!item) return;
    if (!plan_.keys.contains(item->key())) plan_.samples.emplace(item->key(), std::move(*item->mutable_value()));
  }
}

}  // namespace metasrv::ctl
