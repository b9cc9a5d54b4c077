#include "sm/overlay.h"

#include <algorithm>
#include <ranges>

#include "common/check.h"
#include "log.pb.h"
#include "sm/bulk/bulk_entry.h"
#include "sm/key_order.h"
#include "sm/knobs.h"
#include "sm/layout.h"
#include "sm/message_writer.h"
#include "sm/row_codec.h"

namespace metasrv::sm {
namespace {

// Room for the rows that Machine adds to each batch.
constexpr std::size_t kScalarRows = 6;

}  // namespace

Overlay::Overlay(const Reader& store, WorkMeter& meter, std::uint64_t last_seq, std::uint64_t expire_floor_ms,
                 BulkEntry* bulk)
    : store_(store), meter_(meter), bulk_(bulk), last_seq_(last_seq), expire_floor_ms_(expire_floor_ms) {}

Overlay::CachedRecord Overlay::Stored(std::string_view row, std::string_view value) {
  return {.record = std::make_shared<const Record>(value),
          .in_store = true,
          .stored_has_ids = ParseCascadeIds(value).any(),
          .stored_hash = RowHash(row, value)};
}

void Overlay::Preload(std::span<const std::string_view> keys) {
  if (bulk_ != nullptr || keys.size() < knobs.preload_keys_min) return;
  const std::vector<std::size_t> order = AscendingOrder(keys);
  preloaded_.assign(keys.size(), records_.end());
  next_preloaded_ = 0;
  auto place = records_.lower_bound(keys[order.front()]);
  for (auto named = order.begin(); named != order.end() && !meter_.is_exhausted();) {
    std::vector<std::string> rows;
    std::vector<CachedRecord*> absent;
    for (; named != order.end() && rows.size() < knobs.preload_step_keys; ++named) {
      const std::string_view key = keys[*named];
      const std::size_t known = records_.size();
      if (place == records_.end() || place->first != key) place = records_.try_emplace(place, std::string(key));
      preloaded_[*named] = place;
      if (records_.size() == known) continue;
      rows.push_back(RecordRow(key));
      absent.push_back(&place->second);
    }
    store_.GetMany(rows, [&](std::size_t i, std::string_view value) {
      *absent[i] = Stored(rows[i], value);
      return true;
    });
  }
}

Overlay::Records::iterator Overlay::Load(std::string_view key) {
  if (last_loaded_ && ((*last_loaded_)->first != key || loaded_after_ != bulk_->log()->count())) EvictUnchanged();
  const auto has_key = [&](Records::iterator record) { return record != records_.end() && record->first == key; };
  if (next_preloaded_ < preloaded_.size() && has_key(preloaded_[next_preloaded_])) {
    return last_used_ = preloaded_[next_preloaded_++];
  }
  if (has_key(last_used_)) return last_used_;  // most writes read their key first
  auto place = records_.lower_bound(key);
  if (has_key(place)) return last_used_ = place;
  const std::string row = RecordRow(key);
  const auto stored = store_.Get(row);
  place = records_.emplace_hint(place, std::string(key), stored ? Stored(row, *stored) : CachedRecord());
  if (bulk_ != nullptr) {
    last_loaded_ = place;
    loaded_after_ = bulk_->log()->count();
  }
  return last_used_ = place;
}

// A bulk entry caches a record that it has only read until the next change, because a mass deletion may remove it.
void Overlay::EvictUnchanged() {
  if (!last_loaded_) return;
  last_used_ = records_.end();
  if (!(*last_loaded_)->second.changed) records_.erase(*last_loaded_);
  last_loaded_.reset();
}

// The caller may compare or copy the value, so each use is charged.
const SharedRecord& Overlay::FindRecord(std::string_view key) {
  const SharedRecord& record = Load(key)->second.record;
  if (record != nullptr) meter_.Charge(0, record->data().size());
  return record;
}

SharedRecord Overlay::ReplaceRecord(std::string_view key, SharedRecord record) {
  auto& [own_key, cached] = *Load(key);
  SharedRecord before = std::move(cached.record);
  if (before != nullptr && before->head().expiry_ms) DropExpireRow(*before->head().expiry_ms, before->seq());
  if (record != nullptr && record->head().expiry_ms) AddExpireRow(*record->head().expiry_ms, record->seq(), own_key);
  // A stored record always has a new seq, so that only "absent before and after" is no change (kv-semantics.md §11.1).
  if (before != nullptr || record != nullptr) {
    NoteChange({std::string(key), before, record}, cached.in_store && !cached.changed);
  }
  cached.record = std::move(record);
  cached.changed = true;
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
  const auto own = records_.find(key);
  return own != records_.end() && own->second.changed;
}

std::optional<std::string_view> Overlay::FirstChangedKey(std::string_view lower) const {
  const auto own = std::find_if(records_.lower_bound(lower), records_.end(),
                                [](const auto& cached) { return cached.second.changed; });
  return own == records_.end() ? std::nullopt : std::optional<std::string_view>(own->first);
}

void Overlay::VisitKeys(std::string_view prefix, std::string_view first, const KeyVisitor& visit) {
  EvictUnchanged();
  const auto rows = store_.Scan(RecordRow(first), PrefixEnd(RecordRow(prefix)));
  auto cached = records_.lower_bound(first);
  while (!meter_.is_exhausted()) {
    const bool more_cached = cached != records_.end() && cached->first.starts_with(prefix);
    if (!rows->Valid() && !more_cached) return;
    int order = rows->Valid() ? -1 : 1;
    if (rows->Valid() && more_cached) order = KeyOfRecordRow(rows->key()).compare(cached->first);
    if (order < 0) {
      const std::string_view value = rows->value();
      if (!visit(KeyOfRecordRow(rows->key()), &value)) return;
      rows->Next();
      continue;
    }
    // The batch's own view of a key hides the stored one.
    if (order == 0) rows->Next();
    const auto own = cached++;
    meter_.Charge(1, 0);
    if (own->second.record != nullptr && !visit(own->first, nullptr)) return;
  }
}

std::vector<std::string> Overlay::LoadKeys(std::string_view prefix, std::uint64_t max) {
  std::vector<std::string> keys;
  if (max == 0) return keys;
  VisitKeys(prefix, prefix, [&](std::string_view key, const std::string_view* stored) {
    keys.emplace_back(key);
    // The walk has passed this key in the cache, so that adding it does not disturb the walk.
    if (stored != nullptr) records_.emplace(keys.back(), Stored(RecordRow(key), *stored));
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
  std::string key = is_stored ? ParseRow<pb::ExpireValue>(stored_expiries_->value()).key()
                              : std::string(added_expiries_.begin()->second);
  return ExpireEntry{first->first, first->second, std::move(key)};
}

std::vector<ExpireEntry> Overlay::TakeExpiring(std::uint64_t before_ms) {
  std::vector<ExpireEntry> rows;
  while (std::optional<ExpireEntry> row = FirstExpiring(before_ms)) {
    DropExpireRow(row->time_ms, row->seq);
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

void Overlay::DropExpireRow(std::uint64_t time_ms, std::uint64_t seq) {
  added_expiries_.erase({time_ms, seq});
  removed_expiries_.insert(removed_expiries_.end(), {time_ms, seq});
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
  rows.size() < knobs.preload_keys_min ? store_.Reader::GetMany(rows, subtract) : store_.GetMany(rows, subtract);
  return rows;
}

void Overlay::TakeExpiryChanges(WriteBatch& batch, std::uint64_t& state_hash, std::uint64_t& count) {
  count += added_expiries_.size();
  for (std::string& row : DiscountExpireRows(removed_expiries_, state_hash, count)) batch.Delete(std::move(row));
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
  batch.changes.reserve(records_.size() + removed_expiries_.size() + added_expiries_.size() + kScalarRows);
  for (const auto& [key, cached] : records_) {
    if (!cached.changed) continue;
    state_hash -= cached.stored_hash;
    counts.records += std::uint64_t{cached.record != nullptr} - std::uint64_t{cached.in_store};
    if (cached.stored_has_ids) --counts.with_cascade_ids;
    if (cached.record != nullptr) {
      batch.Put(RecordRow(key), cached.record->stored());
    } else if (cached.in_store) {
      batch.Delete(RecordRow(key));
    }
  }
  TakeExpiryChanges(batch, state_hash, counts.expiries);
  RowsHash written;
  written.AddPuts(batch);
  state_hash += written.value();
  counts.with_cascade_ids += written.counts().with_cascade_ids;
  for (auto& [row, value] : rows_) batch.changes.push_back({row, std::move(value)});
  return batch;
}

}  // namespace metasrv::sm
