#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "sm/bulk/change_log.h"
#include "sm/bulk/survivors.h"
#include "sm/record.h"
#include "sm/state_hash.h"
#include "sm/store.h"
#include "sm/work_meter.h"

namespace metasrv::sm {

// Performs the mass deletions of one entry that touches more rows than fit into memory (decision 0041). It streams the
// deletions into one BulkWrite, a chunk at a time, and presents the surviving rows to the Overlay above it. It blocks,
// so it must not run on the event loop.
class BulkEntry {
 public:
  // `chunk` limits the records and the key bytes that are held in memory at a time. Cancelling `meter` ends the work.
  // `write` and `meter` must outlive this object.
  BulkEntry(std::shared_ptr<const Snapshot> stored, BulkWrite& write, WorkLimit chunk, WorkMeter& meter);

  [[nodiscard]] const Reader& survivors() const { return survivors_; }
  [[nodiscard]] const std::shared_ptr<ChangeLog>& log() const { return log_; }

  // Deletes the records that expired before `time_ms`. Requires: this is the entry's first change; no row of the expiry
  // index is older than `floor_ms`.
  void Sweep(std::uint64_t floor_ms, std::uint64_t time_ms);
  // Deletes the first `max` surviving records in `range`, or all if there are fewer. Returns the number deleted.
  [[nodiscard]] std::uint64_t Erase(Survivors::Range range, std::uint64_t max);

  // Completes the deletions, and subtracts them from `state_hash` and `counts`. Returns the expiry index rows that a
  // deleted record pointed to but that name another key, as can happen in an imported backup. The caller must drop
  // these rows.
  [[nodiscard]] std::vector<RecordHead> EndDeletions(std::uint64_t& state_hash, RowCounts& counts);
  // Adds the entry's other changes. Returns the whole write if it is small enough for Store::Write. Otherwise it
  // returns nullopt, and the BulkWrite holds the whole write.
  [[nodiscard]] std::optional<WriteBatch> Finish(WriteBatch rest);

 private:
  // A row to look up: the record that an expiry index row names, or the expiry index row of a record.
  struct Lookup {
    std::string row;
    std::string from;  // the row that points to `row`
  };
  using OnFound = std::function<void(const Lookup& lookup, std::string_view value)>;

  [[nodiscard]] std::uint64_t EraseGap(Survivors::Range& gap, std::uint64_t max);
  void Delete(std::string_view row, std::string_view value);
  void Resolve(const OnFound& on_found);
  void DeleteExpiredRecords();
  void DeleteExpiryRows();
  [[nodiscard]] bool IsChunkFull() const;
  // Passes the pending deletions to the BulkWrite.
  void Spill();

  const std::shared_ptr<const Snapshot> stored_;
  BulkWrite& write_;
  const WorkLimit chunk_;
  const WorkMeter& meter_;
  const MeteredReader cancellable_;
  Survivors survivors_;
  const std::shared_ptr<ChangeLog> log_;
  std::vector<Lookup> lookups_;
  WriteBatch deletions_;  // the deletions that are not yet passed to `write_`
  std::size_t deletions_bytes_ = 0;
  bool has_spilled_ = false;
  RowsHash deleted_;
  std::vector<RecordHead> foreign_expiries_;  // expiry index rows of deleted records that name another key
};

}  // namespace metasrv::sm
