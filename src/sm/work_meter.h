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

// Counts the work of one attempt to read or to apply. The result of an attempt that is not complete must be discarded.
class WorkMeter {
 public:
  // `cancelled` may be null; another thread sets it to end the attempt.
  explicit WorkMeter(WorkLimit limit = {}, const std::atomic<bool>* cancelled = nullptr)
      : limit_(limit), cancelled_(cancelled) {}

  void Charge(std::size_t rows, std::size_t bytes) {
    rows_ += rows;
    bytes_ += bytes;
  }
  // At least `rows` more will be charged: ends the attempt now if they do not fit.
  void Foresee(std::size_t rows) {
    if (rows_ + rows > limit_.rows) rows_ += rows;
  }
  // A read would have blocked, and its row was reported absent.
  void NoteBlocked() { is_blocked_ = true; }
  // For work that is proportional to what was charged already.
  void LiftLimit() { limit_ = {}; }

  [[nodiscard]] WorkLimit LeftOf(WorkLimit budget) const {
    return {budget.rows - std::min(budget.rows, rows_), budget.bytes - std::min(budget.bytes, bytes_)};
  }
  // The attempt must stop. After a blocked read alone it may go on, which prefetches the other rows that it needs.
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

// Charges a meter for every row. Once the meter is exhausted, rows appear absent and scans end.
class MeteredReader final : public Reader {
 public:
  enum class Mode : std::uint8_t { kNonBlocking, kBlocking };

  // `rows` and `meter` outlive this and its iterators.
  MeteredReader(const Reader& rows, WorkMeter& meter, Mode mode) : rows_(rows), meter_(meter), mode_(mode) {}

  [[nodiscard]] std::optional<std::string> Get(std::string_view key) const override;
  [[nodiscard]] std::unique_ptr<Iterator> Scan(std::string_view lower, std::string_view upper) const override;
  void GetMany(std::span<const std::string> keys, const RowVisitor& visit) const override;

 private:
  const Reader& rows_;
  WorkMeter& meter_;
  const Mode mode_;
};

}  // namespace metasrv::sm
