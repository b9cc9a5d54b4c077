#include "sm/overlay.h"

#include <algorithm>

#include "common/check.h"
#include "log.pb.h"
#include "sm/bulk/bulk_entry.h"
#include "sm/knobs.h"
#include "sm/layout.h"
#include "sm/row_codec.h"

namespace metasrv::sm {

Overlay::Overlay(const Reader& store, WorkMeter& meter, std::uint64_t last_seq, std::uint64_t expire_floor_ms,
                 BulkEntry* bulk)
    : store_(store), meter_(meter), bulk_(bulk), last_seq_(last_seq), expire_floor_ms_(expire_floor_ms) {}

Overlay::Records::iterator Overlay::Load(std::string_view key) {
  auto place = records_.lower_bound(key);
  if (place != records_.end() && place->first == key) return place;
  CachedRecord cached;
  const std::string row = RecordRow(key);
  if (const auto stored = store_.Get(row)) {
    cached.record = std::make_shared<const meta::SeqV>(ParseRow<meta::SeqV>(*stored));
    cached.in_store = true;
    cached.stored_hash = RowHash(row, *stored);
  }
  place = records_.emplace_hint(place, std::string(key), std::move(cached));
  if (bulk_ != nullptr) {
    EvictUnchanged();
    last_loaded_ = place;
  }
  return place;
}

void Overlay::EvictUnchanged() {
  const auto loaded = std::exchange(last_loaded_, std::nullopt);
  if (loaded && !(*loaded)->second.changed) records_.erase(*loaded);
}

// The caller may compare or copy the value, so each use is charged.
const SharedRecord& Overlay::FindRecord(std::string_view key) {
  const SharedRecord& record = Load(key)->second.record;
  if (record != nullptr) meter_.Charge(0, record->data().size());
  return record;
}

SharedRecord Overlay::ReplaceRecord(std::string_view key, SharedRecord record) {
  CachedRecord& cached = Load(key)->second;
  SharedRecord before = std::move(cached.record);
  if (before != nullptr && before->meta().has_expire_at()) {
    DropExpireRow(ExpireMillis(before->meta().expire_at()), before->seq());
  }
  if (record != nullptr && record->meta().has_expire_at()) {
    AddExpireRow(ExpireMillis(record->meta().expire_at()), record->seq(), std::string(key));
  }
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
  bulk_->log()->Add(ChangeLog::StoredChange{std::move(change.key), std::move(change.after)});
}

std::uint64_t Overlay::DeleteKeys(std::string_view prefix, std::uint64_t max) {
  if (bulk_ != nullptr) return DeleteKeysInBulk(prefix, max);
  const std::vector<std::string> keys = LoadKeys(prefix, max);
  for (const std::string& key : keys) {
    if (meter_.is_exhausted()) break;
    ReplaceRecord(key, nullptr);
  }
  return keys.size();
}

// The keys that the command has written so far split the range of the stored ones.
std::uint64_t Overlay::DeleteKeysInBulk(std::string_view prefix, std::uint64_t max) {
  EvictUnchanged();
  std::uint64_t count = 0;
  std::string lower = RecordRow(prefix);
  const std::string upper = PrefixEnd(lower);
  for (auto own = records_.lower_bound(prefix); own != records_.end() && own->first.starts_with(prefix); ++own) {
    const std::string row = RecordRow(own->first);
    count += bulk_->Erase({std::exchange(lower, row + '\0'), row}, max - count);
    if (count == max || meter_.is_exhausted()) return count;
    if (ReplaceRecord(own->first, nullptr) != nullptr) ++count;
  }
  return count + bulk_->Erase({lower, upper}, max - count);
}

void Overlay::VisitKeys(std::string_view prefix, const KeyVisitor& visit) const {
  const std::string lower = RecordRow(prefix);
  const auto rows = store_.Scan(lower, PrefixEnd(lower));
  auto cached = records_.lower_bound(prefix);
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
  VisitKeys(prefix, [&](std::string_view key, const std::string_view* stored) {
    keys.emplace_back(key);
    // The walk has passed this key in the cache, so that adding it does not disturb the walk.
    if (stored != nullptr) {
      records_.emplace(keys.back(),
                       CachedRecord{.record = std::make_shared<const meta::SeqV>(ParseRow<meta::SeqV>(*stored)),
                                    .in_store = true,
                                    .changed = false,
                                    .stored_hash = RowHash(RecordRow(key), *stored)});
    }
    return keys.size() < max;
  });
  return keys;
}

std::uint64_t Overlay::CountKeys(std::string_view prefix, std::uint64_t max) const {
  std::uint64_t count = 0;
  if (max == 0) return count;
  VisitKeys(prefix, [&](std::string_view, const std::string_view*) { return ++count < max; });
  return count;
}

void Overlay::SkipChangedExpireRows() {
  while (stored_expiries_->Valid()) {
    const TimeAndSeq row = TimeAndSeqOfExpireRow(stored_expiries_->key());
    if (!removed_expiries_.contains(row) && !added_expiries_.contains(row)) return;
    stored_expiries_->Next();
  }
}

void Overlay::SweepInBulk(std::uint64_t before_ms) {
  if (bulk_ == nullptr) return;
  bulk_->Sweep(expire_floor_ms_, before_ms);
  expire_floor_ms_ = std::max(expire_floor_ms_, before_ms);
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
  std::string key =
      is_stored ? ParseRow<pb::ExpireValue>(stored_expiries_->value()).key() : added_expiries_.begin()->second;
  return ExpireEntry{first->first, first->second, std::move(key)};
}

void Overlay::AddExpireRow(std::uint64_t time_ms, std::uint64_t seq, std::string key) {
  removed_expiries_.erase({time_ms, seq});
  added_expiries_.insert_or_assign({time_ms, seq}, std::move(key));
  expire_floor_ms_ = std::min(expire_floor_ms_, time_ms);
}

void Overlay::DropExpireRow(std::uint64_t time_ms, std::uint64_t seq) {
  added_expiries_.erase({time_ms, seq});
  removed_expiries_.insert({time_ms, seq});
}

std::optional<std::string> Overlay::GetRow(std::string_view row) const {
  const auto own = rows_.find(row);
  return own != rows_.end() ? own->second : store_.Get(row);
}

void Overlay::Move(std::uint64_t& state_hash, std::uint64_t& count, std::string_view row,
                   const std::string* value) const {
  if (const auto stored = store_.Get(row)) {
    state_hash -= RowHash(row, *stored);
    --count;
  }
  if (value != nullptr) {
    state_hash += RowHash(row, *value);
    ++count;
  }
}

WriteBatch Overlay::TakeChanges(std::uint64_t& state_hash, RowCounts& counts) {
  stored_expiries_.reset();
  if (bulk_ != nullptr) {
    for (const RecordHead& row : bulk_->EndDeletions(state_hash, counts)) DropExpireRow(*row.expiry_ms, row.seq);
  }
  WriteBatch batch;
  for (const auto& [key, cached] : records_) {
    if (!cached.changed) continue;
    state_hash -= cached.stored_hash;
    counts.records += std::uint64_t{cached.record != nullptr} - std::uint64_t{cached.in_store};
    if (cached.record != nullptr) {
      std::string row = RecordRow(key);
      std::string value = Serialize(*cached.record);
      state_hash += RowHash(row, value);
      batch.Put(std::move(row), std::move(value));
    } else if (cached.in_store) {
      batch.Delete(RecordRow(key));
    }
  }
  for (const auto& [time_ms, seq] : removed_expiries_) {
    std::string row = ExpireRow(time_ms, seq);
    Move(state_hash, counts.expiries, row, nullptr);
    batch.Delete(std::move(row));
  }
  for (auto& [row, key] : added_expiries_) {
    pb::ExpireValue value;
    value.set_seq(kExpiryValueSeq);
    value.set_key(std::move(key));
    std::string name = ExpireRow(row.first, row.second);
    std::string bytes = value.SerializeAsString();
    Move(state_hash, counts.expiries, name, &bytes);
    batch.Put(std::move(name), std::move(bytes));
  }
  for (auto& [row, value] : rows_) batch.changes.push_back({row, std::move(value)});
  return batch;
}

}  // namespace metasrv::sm
