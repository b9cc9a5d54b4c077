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

// The mass deletions of one entry that touches more rows than fit into memory (decision 0041). It streams them, a chunk
// at a time, into one BulkWrite, and shows the overlay above it the rows that are left. Blocks; not for the loop.
class BulkEntry {
 public:
  // `chunk`: how many records, and how many bytes of keys, it holds at a time. `meter` ends the work when it is
  // cancelled. `write` and `meter` outlive this.
  BulkEntry(std::shared_ptr<const Snapshot> stored, BulkWrite& write, WorkLimit chunk, WorkMeter& meter);

  [[nodiscard]] const Reader& survivors() const { return survivors_; }
  [[nodiscard]] const std::shared_ptr<ChangeLog>& log() const { return log_; }

  // Deletes the records that expired before `time_ms`. Requires: the first change; no row of the expiry index is older
  // than `floor_ms`.
  void Sweep(std::uint64_t floor_ms, std::uint64_t time_ms);
  // Deletes the first surviving records in these rows, at most `max`. Returns how many.
  [[nodiscard]] std::uint64_t Erase(Survivors::Range range, std::uint64_t max);

  // Ends the deletions, and subtracts them from `state_hash` and `counts`. Returns the rows of the expiry index that a
  // deleted record pointed to although they name another key, as in an imported backup: the caller must drop them.
  [[nodiscard]] std::vector<RecordHead> EndDeletions(std::uint64_t& state_hash, RowCounts& counts);
  // Adds the other changes of the entry. Returns the whole write if it is small enough for Store::Write; otherwise the
  // BulkWrite has all of it.
  [[nodiscard]] std::optional<WriteBatch> Finish(WriteBatch rest);

 private:
  // A row to look up: the record of an index row, or the index row of a record.
  struct Lookup {
    std::string row;
    std::string from;  // the row that points to it
  };
  using OnFound = std::function<void(const Lookup& lookup, std::string_view value)>;

  [[nodiscard]] std::uint64_t EraseGap(Survivors::Range& gap, std::uint64_t max);
  void Delete(std::string_view row, std::string_view value);
  void Resolve(const OnFound& on_found);
  void DeleteExpiredRecords();
  void DeleteExpiryRows();
  [[nodiscard]] bool IsChunkFull() const;
  void Spill();

  const std::shared_ptr<const Snapshot> stored_;
  BulkWrite& write_;
  const WorkLimit chunk_;
  const WorkMeter& meter_;
  const MeteredReader cancellable_;
  Survivors survivors_;
  const std::shared_ptr<ChangeLog> log_;
  std::vector<Lookup> lookups_;
  WriteBatch deletions_;  // not spilled yet
  std::size_t deletions_bytes_ = 0;
  bool has_spilled_ = false;
  RowsHash deleted_;
  std::vector<RecordHead> foreign_expiries_;
};

}  // namespace metasrv::sm
