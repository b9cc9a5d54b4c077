#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "sm/bulk/change_log.h"
#include "sm/bulk/read_ahead.h"
#include "sm/bulk/survivors.h"
#include "sm/record.h"
#include "sm/state_hash.h"
#include "sm/store.h"
#include "sm/work_meter.h"

namespace metasrv::sm {

// What the deletion of a stored record needs to know of it.
struct StoredOutline : RecordOutline {
  StoredOutline(std::string_view row, std::string_view value)
      : RecordOutline(ParseRecordOutline(value)), hash(RowHash(row, value)) {}

  std::uint64_t hash;
};

// Holds the mass deletions (mass_deletion.h) of one entry that touches more rows than fit into memory (decision 0041).
// It streams them into one BulkWrite, a chunk at a time, and presents the surviving rows to the Overlay above it. It
// blocks, so it must not run on the event loop.
class BulkEntry {
 public:
  // `chunk` limits the records and the key bytes that are held in memory at a time. Cancelling `meter` ends the work.
  // `write` and `meter` must outlive this object.
  BulkEntry(std::shared_ptr<const Snapshot> stored, BulkWrite& write, WorkLimit chunk, WorkMeter& meter);

  // These three read the state before the entry. Its scans end when the entry is cancelled.
  [[nodiscard]] const Reader& stored() const { return cancellable_; }
  [[nodiscard]] ReadAhead& links() { return links_; }
  [[nodiscard]] ReadAhead& targets() { return targets_; }
  [[nodiscard]] Survivors& survivors() { return survivors_; }
  [[nodiscard]] const std::shared_ptr<ChangeLog>& log() const { return log_; }

  // Deletes a stored record, and its row of the expiry index unless the sweep does that.
  void DeleteRecord(std::string_view row, const StoredOutline& record);
  void DeleteExpiryRow(std::string_view row, std::string_view value);
  // `other_bytes` is what the caller holds for the pending deletions.
  [[nodiscard]] bool IsChunkFull(std::size_t other_bytes = 0) const;
  // Passes the pending deletions to the BulkWrite if they fill a chunk.
  void SpillIfFull(std::size_t other_bytes = 0);

  // Completes the deletions, and subtracts them from `state_hash` and `counts`. Returns the expiry index rows that a
  // deleted record pointed to but that name another key, as can happen in an imported backup. The caller must drop
  // these rows.
  [[nodiscard]] std::vector<RecordHead> EndDeletions(std::uint64_t& state_hash, RowCounts& counts);
  // Adds the entry's other changes. Returns the whole write if it is small enough for Store::Write. Otherwise it
  // returns nullopt, and the BulkWrite holds the whole write.
  [[nodiscard]] std::optional<WriteBatch> Finish(WriteBatch rest);

 private:
  // The row of the expiry index that a deleted record points to.
  struct Expiry {
    std::string row;
    std::string record_row;
  };

  void DeleteExpiriesOfRecords();
  void Spill();

  const std::shared_ptr<const Snapshot> stored_;
  BulkWrite& write_;
  const WorkLimit chunk_;
  const MeteredReader cancellable_;
  ReadAhead links_;
  ReadAhead targets_;
  Survivors survivors_;
  const std::shared_ptr<ChangeLog> log_;
  std::vector<Expiry> expiries_;
  // These deletions are not yet passed to `write_`. The links form parts of their own, so that each part is in order.
  WriteBatch deletions_;
  WriteBatch link_deletions_;
  std::size_t deletions_bytes_ = 0;
  bool has_spilled_ = false;
  std::uint64_t deleted_hash_ = 0;
  RowCounts deleted_;
  std::vector<RecordHead> foreign_expiries_;  // expiry index rows of deleted records that name another key
};

}  // namespace metasrv::sm
