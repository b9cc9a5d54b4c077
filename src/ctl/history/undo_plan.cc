#include "ctl/history/undo_plan.h"

#include <utility>

#include "common/result.h"
#include "ctl/history/changes.h"
#include "sm/read.h"

namespace metasrv::ctl {
namespace {

constexpr std::size_t kLaterEntriesMax = 20;
constexpr std::size_t kSamplesMax = 100;

bool IsAbsent(const sm::SharedRecord& record, WallMillis now) { return record == nullptr || HasExpired(*record, now); }

// Expiry is not the entry's doing, so it is not undone.
void TakeEntry(const archive::TimedEntry& entry, const sm::Applied& applied, WallMillis now, UndoPlan& plan) {
  plan.entry = EntryStamp::Of(entry);
  VisitChanges(applied, {}, [&](const sm::Change& change) {
    if (IsExpiry(change, entry.time)) return;
    const sm::SharedRecord old = IsAbsent(change.before, now) ? nullptr : change.before;
    plan.keys.try_emplace(change.key, old).first->second.written = change.after;
  });
  std::erase_if(plan.keys,
                [now](const auto& key) { return key.second.old == nullptr && IsAbsent(key.second.written, now); });
}

void TakeLaterEntry(const archive::TimedEntry& entry, const sm::Applied& applied, UndoPlan& plan) {
  bool has_written = false;
  VisitChanges(applied, {}, [&](const sm::Change& change) {
    const auto found = plan.keys.find(change.key);
    if (found == plan.keys.end() || IsExpiry(change, entry.time)) return;
    has_written = true;
    if (!found->second.later) found->second.later = applied.id.index;
  });
  if (!has_written) return;
  if (++plan.later_count <= kLaterEntriesMax) plan.later_entries.emplace(applied.id.index, EntryStamp::Of(entry));
}

void TakeSamples(const sm::Reader& state, UndoPlan& plan) {
  const WallMillis hides_all_with_expiry(UINT64_MAX);
  sm::PrefixScan scan(state, "", hides_all_with_expiry);
  while (plan.samples.size() < kSamplesMax) {
    auto item = scan.Next();
    if (!item) return;
    if (!plan.keys.contains(item->key())) plan.samples.emplace(item->key(), std::move(*item->mutable_value()));
  }
}

}  // namespace

bool IsSameWrite(const meta::SeqV& a, const meta::SeqV& b) {
  return a.seq() == b.seq() && a.meta().proposed_at_ms() == b.meta().proposed_at_ms() && a.data() == b.data();
}

KeyUndo::Status KeyUndo::StatusIn(const std::optional<meta::SeqV>& live, WallMillis now) const {
  const bool is_as_written = live ? written != nullptr && IsSameWrite(*live, *written) : IsAbsent(written, now);
  if (is_as_written && !later) return Status::kPending;
  const bool is_as_old =
      live ? old != nullptr && live->data() == old->data() && live->meta().expire_at() == old->meta().expire_at()
           : IsAbsent(old, now);
  return is_as_old ? Status::kReverted : Status::kConflict;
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

std::expected<UndoPlan, std::string> UndoPlan::Make(Timeline& timeline, LogIndex index, WallMillis now) {
  const std::string name = "entry " + std::to_string(index.value());
  if (index == LogIndex())
    return std::unexpected(name + " forms the cluster and changes no key; `history` lists those that do");
  const Point before{{.index = LogIndex(index.value() - 1)}, "INDEX"};
  RETURN_IF_ERROR(timeline.Select({{.index = index}, "INDEX"}));
  RETURN_IF_ERROR(timeline.CheckHasState(before));
  UndoPlan plan;
  const auto on_applied = [&](const archive::TimedEntry& entry, const sm::Applied& applied) {
    if (applied.id.index == index) TakeEntry(entry, applied, now, plan);
    if (applied.id.index > index) TakeLaterEntry(entry, applied, plan);
  };
  ASSIGN_OR_RETURN(const auto state, timeline.Replay(before, {}, {.on_applied = on_applied}));
  if (plan.entry.index != index) {
    return std::unexpected(name + " is part of the oldest full backup, so its old values are not known");
  }
  if (plan.keys.empty())
    return std::unexpected(name +
                           " has changed no key, or only records that have expired; `history` lists the changes");
  const auto rows = state->Snapshot();
  TakeSamples(*rows, plan);
  plan.nodes = sm::ReadNodes(*rows);
  return plan;
}

}  // namespace metasrv::ctl
