#include "sm/overlay.h"

#include <algorithm>
#include <iterator>
#include <ranges>
#include <tuple>

#include "common/check.h"
#include "log.pb.h"
#include "sm/bulk/bulk_entry.h"
#include "sm/knobs.h"
#include "sm/layout.h"
#include "sm/message_writer.h"
#include "sm/row_codec.h"

namespace metasrv::sm {
namespace {

// Room for the rows that Machine adds to each batch.
constexpr std::size_t kScalarRows = 6;

void SetStored(RecordSlot& slot, std::string value) {
  slot.stored_hash = RowHash(slot.row, value);
  slot.record = std::make_shared<const Record>(std::move(value));
  slot.in_store = true;
  slot.stored_has_ids = slot.record->ids().any();
}

void ReadStored(const Reader& store, RecordSlot& slot) {
  if (auto value = store.Get(slot.row)) SetStored(slot, *std::move(value));
}

}  // namespace

Overlay::Overlay(const Reader& store, WorkMeter& meter, std::uint64_t last_seq, std::uint64_t expire_floor_ms,
                 BulkEntry* bulk)
    : store_(store), meter_(meter), bulk_(bulk), last_seq_(last_seq), expire_floor_ms_(expire_floor_ms) {}

void Overlay::Preload(std::span<const std::string_view> keys) {
  if (bulk_ != nullptr || keys.size() < knobs.preload_keys_min) return;
  const std::size_t known = records_.slots().size();
  preloaded_ = records_.InsertAll(keys);
  next_preloaded_ = 0;
  std::span<RecordSlot*> unread = records_.slots().subspan(known);
  SortByKey(unread);
  for (std::vector<std::string_view> rows; !unread.empty() && !meter_.is_exhausted();
       unread = unread.subspan(rows.size())) {
    rows.resize(std::min(unread.size(), knobs.preload_step_keys));
    std::ranges::transform(unread.first(rows.size()), rows.begin(), &RecordSlot::row);
    store_.GetMany(rows, [unread](std::size_t i, std::string_view value) {
      SetStored(*unread[i], std::string(value));
      return true;
    });
  }
}

RecordSlot& Overlay::Load(std::string_view key) {
  if (last_used_ != nullptr && last_used_->key() == key) return *last_used_;  // most writes read their key first
  if (bulk_ != nullptr) return LoadInBulk(key);
  if (next_preloaded_ < preloaded_.size() && preloaded_[next_preloaded_]->key() == key) {
    last_used_ = preloaded_[next_preloaded_++];
    return *last_used_;
  }
  const auto [slot, is_new] = records_.Insert(key);
  if (is_new) ReadStored(store_, *slot);
  last_used_ = slot;
  return *slot;
}

RecordSlot& Overlay::LoadInBulk(std::string_view key) {
  if (RecordSlot* const changed = records_.Find(key)) return *changed;
  const std::uint64_t changes = bulk_->log()->count();
  if (!last_read_ || last_read_->slot.key() != key || last_read_->changes_before != changes) {
    last_read_ = {.row = RecordRow(key), .slot = {}, .changes_before = changes};
    last_read_->slot.row = last_read_->row;
    ReadStored(store_, last_read_->slot);
  }
  return last_read_->slot;
}

RecordSlot& Overlay::LoadToChange(std::string_view key) {
  RecordSlot& loaded = Load(key);
  if (bulk_ == nullptr || loaded.changed) return loaded;
  RecordSlot& kept = *records_.Insert(key).first;
  const std::string_view row = kept.row;
  kept = loaded;
  kept.row = row;
  return kept;
}

// The caller may compare or copy the value, so each use is charged.
const SharedRecord& Overlay::FindRecord(std::string_view key) {
  const SharedRecord& record = Load(key).record;
  if (record != nullptr) meter_.Charge(0, record->data().size());
  return record;
}

SharedRecord Overlay::ReplaceRecord(std::string_view key, SharedRecord record) {
  RecordSlot& slot = LoadToChange(key);
  SharedRecord before = std::move(slot.record);
  if (before != nullptr && before->head().expiry_ms) DropExpireRow(*before->head().expiry_ms, before->seq());
  if (record != nullptr && record->head().expiry_ms) AddExpireRow(*record->head().expiry_ms, record->seq(), slot.key());
  // A stored record always has a new seq, so that only "absent before and after" is no change (kv-semantics.md §11.1).
  if (before != nullptr || record != nullptr) {
    NoteChange({std::string(key), before, record}, slot.in_store && !slot.changed);
  }
  slot.record = std::move(record);
  if (!std::exchange(slot.changed, true)) newly_changed_.push_back(&slot);
  return before;
}

void Overlay::NoteChange(Change change, bool before_is_stored) {
  meter_.Charge(kRowsPerChange, 0);
  if (bulk_ == nullptr) return changes_.push_back(std::move(change));
  if (!before_is_stored) return bulk_->log()->Add(std::move(change));
  bulk_->survivors().HandToOverlay(RecordRow(change.key));
  bulk_->log()->Add(ChangeLog::StoredChange{std::move(change.key), std::move(change.after)});
}

bool Overlay::IsChanged(std::string_view key) const {
  const RecordSlot* const slot = records_.Find(key);
  return slot != nullptr && slot->changed;
}

const Overlay::ChangedSlots& Overlay::ChangedInOrder() const {
  for (const RecordSlot* const slot : newly_changed_) changed_.emplace_hint(changed_.end(), slot->key(), slot);
  newly_changed_.clear();
  return changed_;
}

std::optional<std::string_view> Overlay::FirstChangedKey(std::string_view lower) const {
  const ChangedSlots& changed = ChangedInOrder();
  const auto first = changed.lower_bound(lower);
  return first == changed.end() ? std::nullopt : std::optional(first->first);
}

void Overlay::VisitKeys(std::string_view prefix, std::string_view first, const KeyVisitor& visit) {
  const auto rows = store_.Scan(RecordRow(first), PrefixEnd(RecordRow(prefix)));
  const ChangedSlots& changed = ChangedInOrder();
  auto own = changed.lower_bound(first);
  while (!meter_.is_exhausted()) {
    const bool has_own = own != changed.end() && own->first.starts_with(prefix);
    if (!rows->Valid() && !has_own) return;
    int order = rows->Valid() ? -1 : 1;
    if (rows->Valid() && has_own) order = KeyOfRecordRow(rows->key()).compare(own->first);
    if (order < 0) {
      const std::string_view value = rows->value();
      if (!visit(KeyOfRecordRow(rows->key()), &value)) return;
      rows->Next();
      continue;
    }
    // The batch's own view of a key hides the stored one.
    if (order == 0) rows->Next();
    const RecordSlot& slot = *(own++)->second;
    meter_.Charge(1, 0);
    if (slot.record != nullptr && !visit(slot.key(), nullptr)) return;
  }
}

std::vector<std::string> Overlay::LoadKeys(std::string_view prefix, std::uint64_t max) {
  std::vector<std::string> keys;
  if (max == 0) return keys;
  VisitKeys(prefix, prefix, [&](std::string_view key, const std::string_view* stored) {
    keys.emplace_back(key);
    if (const auto [slot, is_new] = records_.Insert(key); is_new) SetStored(*slot, std::string(*stored));
    return keys.size() < max;
  });
  return keys;
}

std::uint64_t Overlay::CountKeys(std::string_view prefix, std::uint64_t max) {
  std::uint64_t count = 0;
  if (max == 0) return count;
  VisitKeys(prefix, prefix, [&](std::string_view, const std::string_view*) { return ++count < max; });
  return count;
}

void Overlay::SkipChangedExpireRows() {
  while (stored_expiries_->Valid()) {
    const TimeAndSeq row = TimeAndSeqOfExpireRow(stored_expiries_->key());
    if (!removed_expiries_.contains(row) && !added_expiries_.contains(row)) return;
    stored_expiries_->Next();
  }
}

// The scan begins at the floor, so that it skips the tombstones of earlier sweeps.
void Overlay::ScanExpiriesBefore(std::uint64_t before_ms) {
  if (before_ms <= scanned_before_ms_) return;
  scanned_before_ms_ = before_ms + std::min(knobs.expiry_look_ahead_ms, UINT64_MAX - before_ms);
  stored_expiries_ = store_.Scan(ExpireRow(expire_floor_ms_, 0), ExpireRow(scanned_before_ms_, 0));
}

std::optional<ExpireEntry> Overlay::FirstExpiring(std::uint64_t before_ms) {
  if (expire_floor_ms_ >= before_ms || meter_.is_exhausted()) return std::nullopt;
  ScanExpiriesBefore(before_ms);
  SkipChangedExpireRows();
  std::optional<TimeAndSeq> first;
  bool is_stored = false;
  if (stored_expiries_->Valid()) {
    first = TimeAndSeqOfExpireRow(stored_expiries_->key());
    is_stored = true;
  }
  if (!added_expiries_.empty() && (!first.has_value() || added_expiries_.begin()->first < *first)) {
    first = added_expiries_.begin()->first;
    is_stored = false;
  }
  expire_floor_ms_ = std::min(first.has_value() ? first->first : UINT64_MAX, scanned_before_ms_);
  if (expire_floor_ms_ >= before_ms) return std::nullopt;
  if (!is_stored) return ExpireEntry{first->first, first->second, std::string(added_expiries_.begin()->second), {}};
  const std::string_view value = stored_expiries_->value();
  return ExpireEntry{first->first, first->second, ParseRow<pb::ExpireValue>(value).key(),
                     RowHash(stored_expiries_->key(), value)};
}

std::vector<ExpireEntry> Overlay::TakeExpiring(std::uint64_t before_ms) {
  std::vector<ExpireEntry> rows;
  while (std::optional<ExpireEntry> row = FirstExpiring(before_ms)) {
    DropExpireRow(row->time_ms, row->seq, row->stored_hash);
    rows.push_back(*std::move(row));
    meter_.ExpectRows(rows.size() * (1 + kRowsPerChange));
  }
  return rows;
}

void Overlay::AddExpireRow(std::uint64_t time_ms, std::uint64_t seq, std::string_view key) {
  removed_expiries_.erase({time_ms, seq});
  added_expiries_.insert_or_assign(added_expiries_.end(), {time_ms, seq}, key);
  expire_floor_ms_ = std::min(expire_floor_ms_, time_ms);
}

void Overlay::DropExpireRow(std::uint64_t time_ms, std::uint64_t seq, std::optional<std::uint64_t> stored_hash) {
  added_expiries_.erase({time_ms, seq});
  removed_expiries_.try_emplace(removed_expiries_.end(), {time_ms, seq}, stored_hash);
}

std::optional<std::string> Overlay::GetRow(std::string_view row) const {
  const auto own = rows_.find(row);
  return own != rows_.end() ? own->second : store_.Get(row);
}

std::vector<std::string> Overlay::DiscountExpireRows(auto&& places, std::uint64_t& state_hash, std::uint64_t& count) {
  std::vector<std::string> rows;
  rows.reserve(places.size());
  for (const auto& [time_ms, seq] : places) rows.push_back(ExpireRow(time_ms, seq));
  const auto subtract = [&](std::size_t i, std::string_view stored) {
    state_hash -= RowHash(rows[i], stored);
    --count;
    return true;
  };
  const std::vector<std::string_view> keys(rows.begin(), rows.end());
  keys.size() < knobs.preload_keys_min ? store_.Reader::GetMany(keys, subtract) : store_.GetMany(keys, subtract);
  return rows;
}

void Overlay::TakeExpiryChanges(WriteBatch& batch, std::uint64_t& state_hash, std::uint64_t& count) {
  if (added_expiries_.empty() && removed_expiries_.empty()) return;
  count += added_expiries_.size();
  std::vector<TimeAndSeq> unread;
  for (const auto& [place, stored_hash] : removed_expiries_) {
    batch.Delete(ExpireRow(place.first, place.second));
    if (stored_hash) {
      state_hash -= *stored_hash;
      --count;
    } else {
      unread.push_back(place);
    }
  }
  std::ignore = DiscountExpireRows(unread, state_hash, count);
  auto added = added_expiries_.begin();
  for (std::string& row : DiscountExpireRows(std::views::keys(added_expiries_), state_hash, count)) {
    batch.Put(std::move(row), wire::Encode(wire::UnlessZero(pb::ExpireValue::kSeqFieldNumber, kExpiryValueSeq),
                                           wire::UnlessEmpty(pb::ExpireValue::kKeyFieldNumber, (added++)->second)));
  }
}

WriteBatch Overlay::TakeChanges(std::uint64_t& state_hash, RowCounts& counts) {
  stored_expiries_.reset();
  if (bulk_ != nullptr) {
    for (const RecordHead& row : bulk_->EndDeletions(state_hash, counts)) DropExpireRow(*row.expiry_ms, row.seq);
  }
  WriteBatch batch;
  const std::span<RecordSlot*> slots = records_.slots();
  std::vector<RecordSlot*> changed;
  changed.reserve(slots.size());
  std::ranges::copy_if(slots, std::back_inserter(changed), &RecordSlot::changed);
  // Preload has sorted the slots of a large entry already.
  SortByKey(changed);
  batch.changes.reserve(changed.size() + removed_expiries_.size() + added_expiries_.size() + kScalarRows);
  for (const RecordSlot* const slot : changed) {
    state_hash -= slot->stored_hash;
    counts.records += std::uint64_t{slot->record != nullptr} - std::uint64_t{slot->in_store};
    counts.with_cascade_ids += std::uint64_t{IdsOf(slot->record).any()} - std::uint64_t{slot->stored_has_ids};
    if (slot->record != nullptr) {
      batch.Put(std::string(slot->row), slot->record->stored());
    } else if (slot->in_store) {
      batch.Delete(std::string(slot->row));
    }
  }
  TakeExpiryChanges(batch, state_hash, counts.expiries);
  state_hash += SumPuts(batch);
  for (auto& [row, value] : rows_) batch.changes.push_back({row, std::move(value)});
  return batch;
}

}  // namespace metasrv::sm
