#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "sm/applied.h"
#include "sm/bulk/key_summary.h"
#include "sm/bulk/row_runs.h"
#include "sm/bulk/run_index.h"
#include "sm/store.h"
#include "sm/work_meter.h"

namespace metasrv::sm {

// The changes of one bulk entry, in order, for the watchers. The log omits the old records that were in the store, and
// a ChangeCursor rereads them from the snapshot before the entry. Its memory therefore grows with the size of the
// command and with the number of deleted owners, not with the number of rows touched. It is immutable once shared, and
// cursors may run on any thread.
class ChangeLog {
 public:
  // A change whose old value is the record in the snapshot.
  struct StoredChange {
    std::string key;
    SharedRecord after;
  };
  struct PackedRuns {
    std::string bytes;
    std::size_t index_bytes = 0;  // about the memory of a RunIndex of the runs
    bool is_one_range = false;    // the step has one run, which is in the order of its keys
  };
  using Step = std::variant<Change, StoredChange, PackedRuns>;

  explicit ChangeLog(std::shared_ptr<const Snapshot> before) : before_(std::move(before)) {}

  // `time_ms` is the entry's log time. Requires: no step has been added yet.
  void SetSweepTime(std::uint64_t time_ms);
  void Add(Change change);
  void Add(StoredChange change);
  // Adds the deletions that the stored `row` stands for. It joins the open run of its kind, so the caller must call
  // EndRun whenever it passes over a row that would stand for others, and at the end.
  void Add(RowRun::Kind kind, std::string_view row);
  void EndRun();
  // Must be called for each record that a run deletes.
  void NoteKey(std::string_view key);

  // Returns false only if no key in [begin, end) has changed.
  [[nodiscard]] bool MayChange(std::string_view begin, std::string_view end) const {
    return keys_.MayContain(begin, end);
  }
  [[nodiscard]] std::uint64_t count() const { return count_; }
  // Returns the memory that the log occupies, without the snapshot.
  [[nodiscard]] std::size_t bytes() const { return bytes_; }

 private:
  friend class ChangeCursor;

  std::shared_ptr<const Snapshot> before_;
  std::uint64_t time_ms_ = 0;
  std::vector<Step> steps_;
  RowRun run_;                       // the open run, unless `first` is empty
  std::size_t run_index_bytes_ = 0;  // of the open run
  RunPacker packer_;
  KeySummary keys_;
  std::uint64_t count_ = 0;
  std::size_t bytes_ = 0;
};

// Reads the changes of a ChangeLog within a key range, in slices of bounded work. May block.
class ChangeCursor {
 public:
  // The point at which another cursor of the same range can go on.
  struct Position {
    std::size_t step;
    std::size_t run;  // of the step
    std::string row;  // the next row of the run, or empty for its first
  };

  // Reads the keys in [begin, end), or all keys from `begin` on if `end` is nullopt. Cursors with the same
  // `indexes`, which outlive them, share their scans. Requires: `from` is of a cursor that had indexes if this one has.
  ChangeCursor(std::shared_ptr<const ChangeLog> log, std::string_view begin, std::optional<std::string_view> end,
               Position from = {}, RunIndexCache* indexes = nullptr);

  [[nodiscard]] Position position() const;

  [[nodiscard]] bool at_end() const { return at_.step == log_->steps_.size(); }
  // Returns the next slice of changes, which may be empty. The slice ends after the row that exceeds `limit`.
  [[nodiscard]] std::vector<Change> Next(WorkLimit limit);

 private:
  // Each overload processes one row of a step, and returns true if the step is finished.
  bool Advance(const Change& change);
  bool Advance(const ChangeLog::StoredChange& change);
  bool Advance(const ChangeLog::PackedRuns& packed);
  // Returns the runs of the current step, without the rows that are known not to concern this cursor.
  [[nodiscard]] std::vector<RowRun> RunsOf(const ChangeLog::PackedRuns& packed);
  // Returns a scan of the run's remaining rows that may concern this cursor, or null if there are none.
  [[nodiscard]] std::unique_ptr<Iterator> Open(const RowRun& run) const;
  void EmitDeletionsOf(RowRun::Kind kind, std::string_view row, std::string_view value);
  void EmitRecordAndLink(std::string_view row, std::string_view value);
  void EmitDeletion(std::string_view row, std::string_view value);
  [[nodiscard]] bool Contains(std::string_view row) const { return lower_ <= row && row < upper_; }
  void Emit(Change change);

  const std::shared_ptr<const ChangeLog> log_;
  const std::string lower_;
  const std::string upper_;
  const bool may_contain_links_;
  RunIndexCache* const indexes_;
  Position at_;
  std::vector<RowRun> runs_;        // of the current step
  std::unique_ptr<Iterator> rows_;  // the scan of the current run
  WorkMeter meter_;                 // the work of the current slice
  std::vector<Change> slice_;
};

}  // namespace metasrv::sm
