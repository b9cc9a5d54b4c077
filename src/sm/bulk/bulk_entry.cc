#include "sm/bulk/bulk_entry.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "sm/bulk/swept.h"

namespace metasrv::sm {

BulkEntry::BulkEntry(std::shared_ptr<const Snapshot> stored, BulkWrite& write, WorkLimit chunk, WorkMeter& meter)
    : stored_(std::move(stored)),
      write_(write),
      chunk_(chunk),
      meter_(meter),
      cancellable_(*stored_, meter, MeteredReader::Mode::kBlocking),
      survivors_(cancellable_),
      log_(std::make_shared<ChangeLog>(stored_)) {}

void BulkEntry::Sweep(std::uint64_t floor_ms, std::uint64_t time_ms) {
  log_->AddSweep(floor_ms, time_ms);
  survivors_.HideSwept(time_ms);
  if (floor_ms >= time_ms) return;
  for (auto rows = cancellable_.Scan(ExpireRow(floor_ms, 0), ExpireRow(time_ms, 0)); rows->Valid(); rows->Next()) {
    Delete(rows->key(), rows->value());
    lookups_.push_back({RecordRowNamedBy(rows->value()), std::string(rows->key())});
    deletions_bytes_ += lookups_.back().row.size();
    if (!IsChunkFull()) continue;
    DeleteExpiredRecords();
    Spill();
  }
  DeleteExpiredRecords();
}

std::uint64_t BulkEntry::Erase(Survivors::Range range, std::uint64_t max) {
  std::uint64_t count = 0;
  while (count < max) {
    auto gap = survivors_.FirstGap(range);
    if (!gap) break;
    const std::uint64_t erased = EraseGap(*gap, max - count);
    count += erased;
    range.lower = gap->upper;
    if (erased == 0) continue;
    log_->Add(ChangeLog::Erasure{gap->lower, gap->upper});
    survivors_.Hide(*std::move(gap));
  }
  return count;
}

// Erases up to `max` records in `gap`, and shortens `gap` to the erased part. Returns the number of records erased.
std::uint64_t BulkEntry::EraseGap(Survivors::Range& gap, std::uint64_t max) {
  std::uint64_t count = 0;
  for (auto rows = survivors_.Scan(gap.lower, gap.upper); rows->Valid(); rows->Next()) {
    Delete(rows->key(), rows->value());
    const RecordHead head = ParseRecordHead(rows->value());
    if (head.expiry_ms && *head.expiry_ms >= survivors_.swept_before_ms()) {
      lookups_.push_back({ExpireRow(*head.expiry_ms, head.seq), std::string(rows->key())});
    }
    if (IsChunkFull()) {
      DeleteExpiryRows();
      Spill();
    }
    if (++count < max) continue;
    gap.upper = std::string(rows->key()) + '\0';
    break;
  }
  return count;
}

void BulkEntry::Delete(std::string_view row, std::string_view value) {
  deleted_.Add(row, value);
  deletions_.Delete(std::string(row));
  deletions_bytes_ += 2 * row.size();  // counted twice, because a Lookup may hold a copy of the key
  if (row.starts_with(kRecordTable)) log_->NoteKey(KeyOfRecordRow(row));
}

void BulkEntry::Resolve(const OnFound& on_found) {
  if (!std::ranges::is_sorted(lookups_, {}, &Lookup::row)) std::ranges::sort(lookups_, {}, &Lookup::row);
  std::vector<std::string> rows;
  rows.reserve(lookups_.size());
  for (const Lookup& lookup : lookups_) rows.push_back(lookup.row);
  if (!meter_.is_exhausted()) {
    stored_->GetMany(rows, [&](std::size_t index, std::string_view value) {
      on_found(lookups_[index], value);
      return true;
    });
  }
  lookups_.clear();
}

void BulkEntry::DeleteExpiredRecords() {
  Resolve([this](const Lookup& record, std::string_view value) {
    if (ParseRecordHead(value) == HeadOfExpireRow(record.from)) Delete(record.row, value);
  });
}

void BulkEntry::DeleteExpiryRows() {
  Resolve([this](const Lookup& expiry, std::string_view value) {
    if (RecordRowNamedBy(value) == expiry.from) return Delete(expiry.row, value);
    foreign_expiries_.push_back(HeadOfExpireRow(expiry.row));
  });
}

bool BulkEntry::IsChunkFull() const {
  return deletions_.changes.size() >= chunk_.rows || deletions_bytes_ >= chunk_.bytes;
}

void BulkEntry::Spill() {
  write_.Add(std::exchange(deletions_, {}));
  deletions_bytes_ = 0;
  has_spilled_ = true;
}

std::vector<RecordHead> BulkEntry::EndDeletions(std::uint64_t& state_hash, RowCounts& counts) {
  DeleteExpiryRows();
  state_hash -= deleted_.value();
  counts.records -= deleted_.counts().records;
  counts.expiries -= deleted_.counts().expiries;
  return std::move(foreign_expiries_);
}

std::optional<WriteBatch> BulkEntry::Finish(WriteBatch rest) {
  std::ranges::move(rest.changes, std::back_inserter(deletions_.changes));
  if (!has_spilled_ && deletions_.changes.size() <= chunk_.rows / kRowsPerChange) return std::move(deletions_);
  Spill();
  return std::nullopt;
}

}  // namespace metasrv::sm
