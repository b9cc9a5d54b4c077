#include "sm/bulk/bulk_entry.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "sm/bulk/stored_rows.h"
#include "sm/cascade_keys.h"

namespace metasrv::sm {

BulkEntry::BulkEntry(std::shared_ptr<const Snapshot> stored, BulkWrite& write, WorkLimit chunk, WorkMeter& meter)
    : stored_(std::move(stored)),
      write_(write),
      chunk_(chunk),
      cancellable_(*stored_, meter, MeteredReader::Mode::kBlocking),
      links_(cancellable_, PrefixEnd(RecordRow(kLinkPrefix))),
      targets_(cancellable_, PrefixEnd(RecordRow(""))),
      survivors_(cancellable_),
      log_(std::make_shared<ChangeLog>(stored_)) {}

void BulkEntry::DeleteRecord(std::string_view row, const StoredOutline& record) {
  const std::string_view key = KeyOfRecordRow(row);
  deleted_hash_ += record.hash;
  ++deleted_.records;
  if (record.ids.any()) ++deleted_.with_cascade_ids;
  (IsReservedKey(key) ? link_deletions_ : deletions_).Delete(std::string(row));
  deletions_bytes_ += 2 * row.size();  // counted twice, because an Expiry may hold a copy of the key
  log_->NoteKey(key);
  const RecordHead& head = record.head;
  if (head.expiry_ms && *head.expiry_ms >= survivors_.swept_before_ms()) {
    expiries_.push_back({ExpireRow(*head.expiry_ms, head.seq), std::string(row)});
  }
}

void BulkEntry::DeleteExpiryRow(std::string_view row, std::string_view value) {
  deleted_hash_ += RowHash(row, value);
  ++deleted_.expiries;
  deletions_.Delete(std::string(row));
  deletions_bytes_ += 2 * row.size();
}

void BulkEntry::DeleteExpiriesOfRecords() {
  LookUpRows(cancellable_, std::exchange(expiries_, {}), [this](const Expiry& expiry, std::string_view value) {
    if (RecordRowNamedBy(value) == expiry.record_row) return DeleteExpiryRow(expiry.row, value);
    foreign_expiries_.push_back(HeadOfExpireRow(expiry.row));
  });
}

bool BulkEntry::IsChunkFull(std::size_t other_bytes) const {
  return deletions_.changes.size() + link_deletions_.changes.size() >= chunk_.rows ||
         deletions_bytes_ + other_bytes >= chunk_.bytes;
}

void BulkEntry::SpillIfFull(std::size_t other_bytes) {
  if (!IsChunkFull(other_bytes)) return;
  DeleteExpiriesOfRecords();
  Spill();
}

void BulkEntry::Spill() {
  if (!link_deletions_.changes.empty()) write_.Add(std::exchange(link_deletions_, {}));
  if (!deletions_.changes.empty()) write_.Add(std::exchange(deletions_, {}));
  deletions_bytes_ = 0;
  has_spilled_ = true;
}

std::vector<RecordHead> BulkEntry::EndDeletions(std::uint64_t& state_hash, RowCounts& counts) {
  DeleteExpiriesOfRecords();
  state_hash -= deleted_hash_;
  counts.records -= deleted_.records;
  counts.expiries -= deleted_.expiries;
  counts.with_cascade_ids -= deleted_.with_cascade_ids;
  return std::move(foreign_expiries_);
}

std::optional<WriteBatch> BulkEntry::Finish(WriteBatch rest) {
  std::ranges::move(rest.changes, std::back_inserter(deletions_.changes));
  auto& all = link_deletions_.changes;
  if (has_spilled_ || all.size() + deletions_.changes.size() > chunk_.rows / kRowsPerChange) {
    Spill();
    return std::nullopt;
  }
  std::ranges::move(deletions_.changes, std::back_inserter(all));
  return std::move(link_deletions_);
}

}  // namespace metasrv::sm
