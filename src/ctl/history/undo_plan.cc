#include "ctl/history/undo_plan.h"

#include <algorithm>
#include <set>
#include <utility>

#include "common/escape.h"
#include "common/result.h"
#include "common/space_text.h"
#include "ctl/history/changes.h"
#include "ctl/history/databend_rules.h"
#include "ctl/history/statement.h"
#include "ctl/terminal/archive_texts.h"
#include "sm/cascade_keys.h"
#include "sm/layout.h"
#include "sm/read.h"

namespace metasrv::ctl {
namespace {

constexpr std::size_t kEntriesNamedMax = 20;
constexpr std::size_t kSamplesMax = 100;
constexpr std::size_t kBytesPerKey = 512;  // the estimated overhead, in addition to the key and its values

// Builds an UndoPlan during a replay. The removal of an expired record is not a client's write, so it is neither undone
// nor a conflict. Links are no part of the plan, because the server derives them from the bindings.
class Planner {
 public:
  Planner(const UndoSelection& selection, const UndoPlan::Limits& limits) : selection_(selection), limits_(limits) {}

  void OnBase(const sm::Reader& state) { names_ = Names::Of(state); }

  void OnApplied(const archive::TimedEntry& entry, const sm::Applied& applied) {
    if (!oldest_) oldest_ = applied.id.index;
    if (IsOverLimit()) return;
    FollowNames(applied, names_);
    if (selection_.Matches(entry) && ChangesSelectedObject(entry, applied)) {
      TakeSelected(entry, applied);
    } else {
      TakeOther(entry, applied);
    }
  }

  std::expected<UndoPlan, std::string> Finish(const sm::Reader& state) && {
    RETURN_IF_ERROR(CheckIsWhole());
    if (!obstacle_.empty())
      return std::unexpected(selection_.name + " cannot be undone, because " + Printable(obstacle_) +
                             ". Nothing was changed");
    std::erase_if(plan_.keys, [this](const auto& key) { return IsWithoutEffect(key.second); });
    if (std::ranges::all_of(plan_.keys, [](const auto& key) { return key.second.IsRewrite(); })) {
      return std::unexpected(selection_.name + " has changed no key, or only " +
                             (plan_.kept_writes > 0 ? "locks, leases and id generators" : "records that have expired") +
                             "; `history` lists the changes");
    }
    RETURN_IF_ERROR(CheckIsUnambiguous());
    for (auto& [key, undo] : plan_.keys) {
      if (IsInUnknownKeySpace(key) && !undo.IsRewrite()) return std::unexpected(UnknownKeySpaceText(key));
      AddWarning(key, undo, state);
      if (IsFence(key) && BeginsObject(key, undo.old.get(), undo.written.get()))
        undo.fence_seq = sm::GetRecord(state, key, WallMillis()).value_or(meta::SeqV()).seq();
      undo.expires_with_targets = ExpiresWithTargets(undo, state);
    }
    plan_.owners = std::move(owners_).Finish(state);
    TakeDependents();
    TakeSamples(state);
    plan_.nodes = sm::ReadNodes(state);
    return std::move(plan_);
  }

 private:
  [[nodiscard]] bool IsOverLimit() const { return bytes_ + owners_.bytes() > limits_.bytes_max; }

  // A rewrite with the same value does not count, because it accompanies the change of another object.
  bool ChangesSelectedObject(const archive::TimedEntry& entry, const sm::Applied& applied) {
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

  [[nodiscard]] CommandResult CheckIsUnambiguous() const {
    if (selected_objects_.size() < 2) return {};
    return std::unexpected(Printable("the name fits both " + selected_objects_.begin()->Text() + " and " +
                                     selected_objects_.rbegin()->Text()) +
                           ". Write a table as DATABASE.TABLE, and add --tenant");
  }

  [[nodiscard]] std::string UnknownKeySpaceText(const std::string& key) const {
    return selection_.name + " cannot be undone, because this version does not know Databend's key " + Printable(key) +
           ", and so not whether its old value is safe. Nothing was changed. Use a newer databend-metactl; `history` "
           "shows the old values";
  }

  void TakeSelected(const archive::TimedEntry& entry, const sm::Applied& applied) {
    const EntryOperations operations(CommandIn(entry.entry));
    bool has_written = false;
    VisitTracedChanges(applied, entry.time, {}, [&](const KeyChange& change) {
      if (IsOverLimit()) return;
      if (!IsClientWrite(change, entry.time)) return TakeExpiry(change, entry);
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
      NoteVacuum(change.key, applied.id.index);
      TakeChange(change, operations.TraitsOf(change), entry.time);
    });
    if (has_written && ++plan_.entry_count <= kEntriesNamedMax) plan_.entries.push_back(EntryStamp::Of(entry));
  }

  // Returns the id of the owner that the change removes.
  static std::optional<std::uint64_t> EndedIdOf(const KeyChange& change) {
    return change.after == nullptr ? CascadeIds::Of(change.before.get()).own : std::nullopt;
  }

  void NoteEnded(const KeyChange& change) {
    if (const auto id = EndedIdOf(change); id && owners_.IsWanted(*id)) owners_.AddEnded(*id, {change.key});
  }

  void NoteLeftOut(const KeyChange& change) {
    if (change.taken_by == nullptr || !plan_.keys.contains(change.taken_by->key)) return;
    plan_.warnings.try_emplace(change.taken_by->key,
                               "its targets outside the prefix do not come back, such as " + change.key);
  }

  // Returns null unless the plan reverts the key so far.
  KeyUndo* FindRevertible(const std::string& key) {
    const auto found = plan_.keys.find(key);
    return found != plan_.keys.end() && found->second.is_revertible ? &found->second : nullptr;
  }

  // Handles the expiry of a record, or of its owner. A target comes back if the selected entries have caused its loss:
  // they have bound it to that owner, or made the owner expire. Any other target would be gone without them too.
  void TakeExpiry(const KeyChange& change, const archive::TimedEntry& entry) {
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

  static bool ExpiresWithTargets(const KeyUndo& undo, const sm::Reader& state) {
    const auto id = CascadeIds::Of(undo.written.get()).own;
    return id && id == CascadeIds::Of(undo.old.get()).own && undo.written->meta().has_expire_at() &&
           sm::PrefixScan(state, sm::LinkKey(*id, ""), WallMillis()).NextStored();
  }

  void TakeChange(const KeyChange& change, WriteTraits traits, WallMillis time) {
    const auto [slot, is_new] = plan_.keys.try_emplace(change.key);
    KeyUndo& undo = slot->second;
    const auto size = [](const DecodedRecord& record) { return record == nullptr ? 0 : record->data().size(); };
    bytes_ -= size(undo.old) + size(undo.written);
    // The undo goes back only to the last change that is not revertible. So a counter that was dropped or reset is
    // restored with the last value that it has issued.
    if (!undo.is_revertible) undo.old = Visible(change.before, limits_.now) == nullptr ? nullptr : change.before;
    undo.is_interleaved |= undo.later && !IsSameContent(Visible(undo.written, time), Visible(change.before, time));
    undo.written = change.after;
    for (const DecodedRecord& record : {change.before, change.after}) owners_.Want(record.get());
    undo.object = names_.ObjectOf(change.key);
    undo.is_counter |= traits.is_counter;
    traits.is_counter = undo.is_counter;
    undo.is_revertible = IsRevertible(change.key, undo.old.get(), undo.written.get(), traits);
    bytes_ += (is_new ? kBytesPerKey + change.key.size() : 0) + size(undo.old) + size(undo.written);
  }

  void TakeOther(const archive::TimedEntry& entry, const sm::Applied& applied) {
    if (plan_.keys.empty()) return;
    bool has_changed_a_key = false;
    VisitTracedChanges(applied, entry.time, {}, [&](const KeyChange& change) {
      if (IsOverLimit()) return;
      if (!IsClientWrite(change, entry.time)) return TakeExpiry(change, entry);
      NoteEnded(change);
      KeyUndo* const undo = FindRevertible(change.key);
      if (undo != nullptr && !undo->repeated) undo->repeated = applied.id.index;
      if (IsSameContent(change.before.get(), change.after.get())) return;
      NoteVacuum(change.key, applied.id.index);
      NoteNeeds(change, entry);
      if (undo == nullptr) return;
      has_changed_a_key = true;
      if (!undo->later) undo->later = applied.id.index;
    });
    if (has_changed_a_key && ++plan_.later_count <= kEntriesNamedMax)
      plan_.later_entries.push_back(EntryStamp::Of(entry));
  }

  // Updates `needs_` with the dependencies that `change` adds or removes on objects that the undo would remove.
  void NoteNeeds(const KeyChange& change, const archive::TimedEntry& entry) {
    const std::vector<std::string> before = NeededKeys(change.key, change.before.get());
    const std::vector<std::string> after = NeededKeys(change.key, change.after.get());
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
  void TakeDependents() {
    for (const auto& [need, entry] : needs_) {
      const auto& [key, needed] = need;
      const auto own = plan_.keys.find(key);
      if (own == plan_.keys.end() || std::ranges::count(NeededKeys(key, own->second.old.get()), needed) > 0)
        plan_.dependents.push_back({key, names_.ObjectOf(key), needed, entry});
    }
    std::ranges::stable_sort(plan_.dependents, {}, [](const UndoPlan::Dependent& one) { return one.entry.index; });
  }

  void AddWarning(const std::string& key, const KeyUndo& undo, const sm::Reader& state) {
    std::string warning = DeletedFilesText(key, undo.old.get(), undo.written.get());
    if (warning.empty())
      warning =
          WatermarkText(key, undo.old.get(), undo.written.get(), undo.object.value_or(ObjectName()).tenant, state);
    if (!warning.empty()) plan_.warnings[key] = std::move(warning);
    if (!undo.repeated || undo.IsRewrite() || IsFence(key)) return;
    plan_.warnings.try_emplace(key, "entry " + std::to_string(undo.repeated->value()) +
                                        " has written this key since, and the undo takes that back too");
  }

  void NoteVacuum(const std::string& key, LogIndex index) {
    const auto table = VacuumedTable(key);
    if (!table || !plan_.keys.contains(*table)) return;
    plan_.warnings.try_emplace(*table, "a vacuum of this table began at entry " + std::to_string(index.value()) +
                                           ", and may have deleted the files of its old snapshot");
  }

  // Fails if the plan is incomplete: it has exceeded the memory limit, or the replay began too late.
  [[nodiscard]] CommandResult CheckIsWhole() const {
    if (IsOverLimit()) {
      return std::unexpected("the values of " + selection_.name + " need more than " +
                             DescribeBytes(limits_.bytes_max) +
                             " of memory. Undo it in parts, with --prefix or a shorter range");
    }
    const auto first = selection_.first.target.index;
    if (!first || (oldest_ && *oldest_ <= *first)) return {};
    return std::unexpected(selection_.first.Text() +
                           " is part of the oldest full backup, so its old values are not known");
  }

  // Returns whether the plan can drop the key. Also counts the keys that are not revertible.
  bool IsWithoutEffect(const KeyUndo& undo) {
    if (undo.is_revertible) return undo.old == nullptr && Visible(undo.written, limits_.now) == nullptr;
    ++plan_.kept_writes;
    return true;
  }

  void TakeSamples(const sm::Reader& state) {
    const WallMillis hides_all_with_expiry(UINT64_MAX);
    sm::PrefixScan scan(state, "", hides_all_with_expiry);
    while (plan_.samples.size() < kSamplesMax) {
      auto item = scan.Next();
      if (!item) return;
      if (!plan_.keys.contains(item->key())) plan_.samples.emplace(item->key(), std::move(*item->mutable_value()));
    }
  }

  const UndoSelection& selection_;
  const UndoPlan::Limits limits_;
  UndoPlan plan_;
  Names names_;
  OwnerFinder owners_;
  std::set<std::uint64_t> outliving_ids_;  // of the owners that an expiry has removed, and that the undo brings back
  std::string obstacle_;                   // why no plan can be made
  std::set<ObjectName> selected_objects_;  // the first two that UndoFilter::object has selected
  // The entry that added each dependency, by the pair of the dependent key and the key that it needs.
  std::map<std::pair<std::string, std::string>, EntryStamp> needs_;
  std::optional<LogIndex> oldest_;  // the first entry that was replayed
  std::uint64_t bytes_ = 0;
};

// `statement` may be null.
std::expected<UndoPlan, std::string> ReplayInto(Planner planner, StatementFinder* statement, Timeline& timeline,
                                                const Point& base) {
  const auto on_applied = [&](const archive::TimedEntry& entry, const sm::Applied& applied) {
    planner.OnApplied(entry, applied);
    if (statement != nullptr) statement->Add(entry, applied);
  };
  ASSIGN_OR_RETURN(
      const auto state,
      timeline.Replay(base, {}, {.on_base = std::bind_front(&Planner::OnBase, &planner), .on_applied = on_applied}));
  return std::move(planner).Finish(*state->Snapshot());
}

// The first replay finds the entry's statement, and plans for the entry alone. Only a group needs a second replay,
// because its other entries may come first.
std::expected<UndoPlan, std::string> PlanStatement(Timeline& timeline, UndoSelection selection,
                                                   const UndoPlan::Limits& limits) {
  const std::uint64_t index = selection.single.value().value();
  const Point base{{.index = LogIndex(index - std::min(index, StatementFinder::kSearchDistance + 1))},
                   selection.first.flag};
  StatementFinder statement{LogIndex(index)};
  auto plan = ReplayInto(Planner(selection, limits), &statement, timeline, base);
  selection.only = statement.Group();
  if (selection.only.size() > 1) {
    selection.first.target.index = *selection.only.begin();
    selection.last.target.index = *selection.only.rbegin();
    plan = ReplayInto(Planner(selection, limits), nullptr, timeline, selection.first.JustBefore());
  }
  if (plan) plan->statement_text = statement.Text();
  return plan;
}

}  // namespace

bool KeyUndo::IsRewrite() const { return IsSameContent(old.get(), written.get()); }

KeyUndo::Status KeyUndo::StatusIn(const meta::SeqV* live, WallMillis now) const {
  if (IsSameValue(live, Visible(old, now))) return Status::kReverted;
  if (fence_seq && live != nullptr && live->seq() != *fence_seq) return Status::kConflict;
  return IsSameValue(live, Visible(written, now)) && !is_interleaved ? Status::kPending : Status::kConflict;
}

std::expected<UndoPlan, std::string> UndoPlan::Make(Timeline& timeline, const UndoSelection& selection,
                                                    const Limits& limits) {
  if (selection.first.target.index == LogIndex()) {
    return std::unexpected("entry 0 forms the cluster and changes no key; `history` lists those that do");
  }
  const Point base = selection.first.JustBefore();
  if (!selection.first.is_end()) RETURN_IF_ERROR(timeline.CheckHasState(base));
  if (selection.single) return PlanStatement(timeline, selection, limits);
  const bool base_is_named = selection.first.target.index.has_value();
  if (selection.filter.query.empty() || base_is_named)
    return ReplayInto(Planner(selection, limits), nullptr, timeline, base);
  ASSIGN_OR_RETURN(const Point later_base,
                   timeline.SkipUntil(base, std::bind_front(&UndoSelection::Matches, &selection)));
  return ReplayInto(Planner(selection, limits), nullptr, timeline, later_base);
}

}  // namespace metasrv::ctl
