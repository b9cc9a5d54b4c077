#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "sm/store.h"
#include "sm/work_limit.h"

namespace metasrv::sm {

// Counts the work of one attempt to read the state or to apply entries. The caller must discard the attempt's result
// unless is_complete() is true.
class WorkMeter {
 public:
  // `cancelled` may be null. Another thread sets it to end the attempt.
  explicit WorkMeter(WorkLimit limit = {}, const std::atomic<bool>* cancelled = nullptr)
      : limit_(limit), cancelled_(cancelled) {}

  void Charge(std::size_t rows, std::size_t bytes) {
    rows_ += rows;
    bytes_ += bytes;
  }
  // Announces that at least `rows` more rows will be charged, and ends the attempt now if they would exceed the limit.
  void ExpectRows(std::size_t rows) {
    if (rows_ + rows > limit_.rows) rows_ += rows;
  }
  // Records that a read would have blocked, and that its row was reported as absent instead.
  void NoteBlocked() { is_blocked_ = true; }
  // Removes the limit, for remaining work that is proportional to the work already charged.
  void LiftLimit() { limit_ = {}; }

  [[nodiscard]] WorkLimit RemainingOf(WorkLimit budget) const {
    return {budget.rows - std::min(budget.rows, rows_), budget.bytes - std::min(budget.bytes, bytes_)};
  }
  // Returns true if the attempt must stop. A blocked read alone does not stop it, because continuing prefetches the
  // other rows that the attempt needs.
  [[nodiscard]] bool is_exhausted() const {
    return rows_ > limit_.rows || bytes_ > limit_.bytes ||
           (cancelled_ != nullptr && cancelled_->load(std::memory_order_relaxed));
  }
  [[nodiscard]] bool is_blocked() const { return is_blocked_; }
  [[nodiscard]] bool is_complete() const { return !is_blocked_ && !is_exhausted(); }

 private:
  WorkLimit limit_;
  const std::atomic<bool>* cancelled_;
  std::size_t rows_ = 0;
  std::size_t bytes_ = 0;
  bool is_blocked_ = false;
};

// A Reader that charges a WorkMeter for every row. Once the meter is exhausted, rows appear absent and scans end.
class MeteredReader final : public Reader {
 public:
  enum class Mode : std::uint8_t { kNonBlocking, kBlocking };

  // `rows` and `meter` must outlive this reader and its iterators.
  MeteredReader(const Reader& rows, WorkMeter& meter, Mode mode) : rows_(rows), meter_(meter), mode_(mode) {}

  [[nodiscard]] std::optional<std::string> Get(std::string_view key) const override;
  [[nodiscard]] std::unique_ptr<Iterator> Scan(std::string_view lower, std::string_view upper) const override;
  void GetMany(std::span<const std::string_view> keys, const RowVisitor& visit) const override;

 private:
  const Reader& rows_;
  WorkMeter& meter_;
  const Mode mode_;
};

}  // namespace metasrv::sm
