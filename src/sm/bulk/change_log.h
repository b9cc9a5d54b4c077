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
#include "sm/store.h"
#include "sm/work_meter.h"

namespace metasrv::sm {

// The changes of one entry, in order, without the records that it found in the store: a cursor reads those again from
// the state before the entry. So its memory follows the size of the command, not the rows that the command touched.
// Immutable once it is shared; cursors may run on any thread.
class ChangeLog {
 public:
  // The records that expired, from this time in the expiry index on.
  struct Sweep {
    std::uint64_t from_ms;
  };
  // The deletion of the stored records that the sweep has left in the rows [lower, upper).
  struct Erasure {
    std::string lower;
    std::string upper;
  };
  // A change whose `before` is the stored record.
  struct StoredChange {
    std::string key;
    SharedRecord after;
  };
  using Step = std::variant<Change, StoredChange, Sweep, Erasure>;

  // `before` may be null when every step is a Change.
  explicit ChangeLog(std::shared_ptr<const Snapshot> before = nullptr) : before_(std::move(before)) {}

  // `time_ms`: of the entry. Requires: the first step.
  void AddSweep(std::uint64_t from_ms, std::uint64_t time_ms);
  void Add(Change change);
  void Add(StoredChange change);
  void Add(Erasure erasure);
  // Must be called for each record of a Sweep or an Erasure.
  void NoteKey(std::string_view key);

  // False only if no key in [begin, end) has changed.
  [[nodiscard]] bool MayChange(std::string_view begin, std::string_view end) const {
    return keys_.MayContain(begin, end);
  }
  [[nodiscard]] std::uint64_t count() const { return count_; }
  // Its memory, without that of the snapshot.
  [[nodiscard]] std::size_t bytes() const { return bytes_; }

 private:
  friend class ChangeCursor;

  std::shared_ptr<const Snapshot> before_;
  std::uint64_t time_ms_ = 0;
  std::vector<Step> steps_;
  KeySummary keys_;
  std::uint64_t count_ = 0;
  std::size_t bytes_ = 0;
};

// Reads the changes of a range of keys, in slices. May block.
class ChangeCursor {
 public:
  // The keys begin <= key < end; no end: all from `begin` on.
  ChangeCursor(std::shared_ptr<const ChangeLog> log, std::string_view begin, std::optional<std::string_view> end);

  [[nodiscard]] bool at_end() const { return step_ == log_->steps_.size(); }
  // The next changes, perhaps none. Stops after the row that exceeds `limit`.
  [[nodiscard]] std::vector<Change> Next(WorkLimit limit);

 private:
  // Each does one unit of a step, and returns whether the step is finished.
  bool Advance(const Change& change);
  bool Advance(const ChangeLog::StoredChange& change);
  bool Advance(const ChangeLog::Sweep& sweep);
  bool Advance(const ChangeLog::Erasure& erasure);
  [[nodiscard]] bool Contains(std::string_view row) const { return lower_ <= row && row < upper_; }
  void Emit(Change change);

  const std::shared_ptr<const ChangeLog> log_;
  const std::string lower_;
  const std::string upper_;
  std::size_t step_ = 0;
  std::unique_ptr<Iterator> rows_;  // of the present step
  WorkMeter meter_;                 // of the present slice
  std::vector<Change> slice_;
};

}  // namespace metasrv::sm
