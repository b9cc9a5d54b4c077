#include "ctl/history/undo_plan.h"

#include <algorithm>
#include <utility>

#include "common/result.h"
#include "ctl/history/changes.h"
#include "ctl/history/databend_rules.h"
#include "ctl/terminal/archive_texts.h"
#include "sm/layout.h"
#include "sm/read.h"

namespace metasrv::ctl {
namespace {

constexpr std::size_t kEntriesNamedMax = 20;
constexpr std::size_t kSamplesMax = 100;
constexpr std::size_t kBytesPerKey = 512;  // beside its text and values

const meta::SeqV* Visible(const DecodedRecord& record, WallMillis now) {
  return record == nullptr || HasExpired(*record, now) ? nullptr : record.get();
}

// The seq does not count.
bool IsSameValue(const meta::SeqV* a, const meta::SeqV* b) {
  if (a == nullptr || b == nullptr) return a == b;
  return a->data() == b->data() && a->meta().has_expire_at() == b->meta().has_expire_at() &&
         sm::ExpireMillis(a->meta().expire_at()) == sm::ExpireMillis(b->meta().expire_at());
}

// Collects a plan during a replay. An expiry is no entry's doing, so it is neither undone nor a conflict.
class Planner {
 public:
  Planner(const UndoSelection& selection, const UndoPlan::Limits& limits) : selection_(selection), limits_(limits) {
    if (selection.single) siblings_.emplace(*selection.single);
  }

  void OnApplied(const archive::TimedEntry& entry, const sm::Applied& applied) {
    if (!oldest_) oldest_ = applied.id.index;
    if (bytes_ > limits_.bytes_max) return;
    selection_.Matches(entry) ? TakeSelected(entry, applied) : TakeOther(entry, applied);
  }

  std::expected<UndoPlan, std::string> Finish(const sm::Reader& state) && {
    RETURN_IF_ERROR(CheckIsWhole());
    std::erase_if(plan_.keys, [this](const auto& key) { return IsWithoutEffect(key.first, key.second); });
    if (std::ranges::all_of(plan_.keys, [](const auto& key) { return key.second.IsRewrite(); })) {
      return std::unexpected(selection_.name + " has changed no key, or only " +
                             (plan_.kept_writes > 0 ? "locks, leases and id generators" : "records that have expired") +
                             "; `history` lists the changes");
    }
    for (const auto& [key, undo] : plan_.keys) {
      std::string warning = DeletedFilesText(key, undo.old.get(), undo.written.get());
      if (!warning.empty()) plan_.warnings[key] = std::move(warning);
    }
    if (siblings_) plan_.siblings = siblings_->Text(plan_.entries.front());
    TakeSamples(state);
    plan_.nodes = sm::ReadNodes(state);
    return std::move(plan_);
  }

 private:
  void TakeSelected(const archive::TimedEntry& entry, const sm::Applied& applied) {
    bool has_written = false;
    VisitChanges(applied, {selection_.filter.prefix}, [&](const KeyChange& change) {
      if (IsExpiry(change, entry.time) || bytes_ > limits_.bytes_max) return;
      has_written = true;
      NoteVacuum(change.key, applied.id.index);
      const DecodedRecord old = Visible(change.before, limits_.now) == nullptr ? nullptr : change.before;
      const auto [place, is_new] = plan_.keys.try_emplace(change.key, old);
      KeyUndo& undo = place->second;
      const auto size = [](const DecodedRecord& record) { return record == nullptr ? 0 : record->data().size(); };
      bytes_ += (is_new ? kBytesPerKey + change.key.size() + size(old) : 0) + size(change.after) - size(undo.written);
      undo.is_interleaved |=
          undo.later && !IsSameValue(Visible(undo.written, entry.time), Visible(change.before, entry.time));
      undo.written = change.after;
    });
    if (has_written && ++plan_.entry_count <= kEntriesNamedMax) plan_.entries.push_back(EntryStamp::Of(entry));
  }

  void TakeOther(const archive::TimedEntry& entry, const sm::Applied& applied) {
    if (plan_.keys.empty() && !siblings_) return;
    bool has_changed_a_key = false;
    std::optional<std::string> first_key;
    VisitChanges(applied, {}, [&](const KeyChange& change) {
      if (IsExpiry(change, entry.time) || IsSameValue(change.before.get(), change.after.get())) return;
      NoteVacuum(change.key, applied.id.index);
      if (!IsRevertible(change.key, change.before.get(), change.after.get())) return;
      if (!first_key) first_key = change.key;
      const auto found = plan_.keys.find(change.key);
      if (found == plan_.keys.end()) return;
      has_changed_a_key = true;
      if (!found->second.later) found->second.later = applied.id.index;
    });
    if (siblings_ && first_key) siblings_->Add(entry, *first_key);
    if (has_changed_a_key && ++plan_.later_count <= kEntriesNamedMax)
      plan_.later_entries.push_back(EntryStamp::Of(entry));
  }

  void NoteVacuum(const std::string& key, LogIndex index) {
    const auto table = VacuumedTable(key);
    if (!table || !plan_.keys.contains(*table)) return;
    plan_.warnings.try_emplace(*table, "a vacuum of this table began at entry " + std::to_string(index.value()) +
                                           ", and may have deleted the files of its old snapshot");
  }

  [[nodiscard]] CommandResult CheckIsWhole() const {
    if (bytes_ > limits_.bytes_max) {
      return std::unexpected("the values of " + selection_.name + " need more than " + SizeText(limits_.bytes_max) +
                             " of memory. Undo it in parts, with --prefix or a shorter range");
    }
    const auto first = selection_.first.target.index;
    if (!first || (oldest_ && *oldest_ <= *first)) return {};
    return std::unexpected(selection_.first.Text() +
                           " is part of the oldest full backup, so its old values are not known");
  }

  bool IsWithoutEffect(const std::string& key, const KeyUndo& undo) {
    if (IsRevertible(key, undo.old.get(), undo.written.get())) {
      return undo.old == nullptr && Visible(undo.written, limits_.now) == nullptr;
    }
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
  std::optional<Siblings> siblings_;
  std::optional<LogIndex> oldest_;  // that was replayed
  std::uint64_t bytes_ = 0;
};

}  // namespace

bool KeyUndo::IsRewrite() const { return IsSameValue(old.get(), written.get()); }

KeyUndo::Status KeyUndo::StatusIn(const meta::SeqV* live, WallMillis now) const {
  if (IsSameValue(live, Visible(old, now))) return Status::kReverted;
  return IsSameValue(live, Visible(written, now)) && !is_interleaved ? Status::kPending : Status::kConflict;
}

void KeyUndo::AddTo(meta::TxnRequest& transaction, const std::string& key, std::uint64_t live_seq) const {
  meta::TxnCondition& condition = *transaction.add_condition();
  condition.set_key(key);
  condition.set_seq(live_seq);
  condition.set_expected(meta::TxnCondition::EQ);
  if (old == nullptr) return transaction.add_if_then()->mutable_delete_()->set_key(key);
  meta::TxnPutRequest& put = *transaction.add_if_then()->mutable_put();
  put.set_key(key);
  put.set_value(old->data());
  if (old->meta().has_expire_at()) put.set_expire_at(old->meta().expire_at());
}

std::expected<UndoPlan, std::string> UndoPlan::Make(Timeline& timeline, const UndoSelection& selection,
                                                    const Limits& limits) {
  if (selection.first.target.index == LogIndex()) {
    return std::unexpected("entry 0 forms the cluster and changes no key; `history` lists those that do");
  }
  Point base = selection.first.JustBefore();
  if (!selection.first.is_end()) RETURN_IF_ERROR(timeline.CheckHasState(base));
  if (const auto index = selection.single) {
    base.target.index = LogIndex(index->value() - std::min(index->value(), Siblings::kReach + 1));
  }
  Planner planner(selection, limits);
  ASSIGN_OR_RETURN(const auto state,
                   timeline.Replay(base, {}, {.on_applied = std::bind_front(&Planner::OnApplied, &planner)}));
  return std::move(planner).Finish(*state->Snapshot());
}

}  // namespace metasrv::ctl
