#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "sm/store.h"

namespace metasrv::sm {

// A view of the stored state without the rows that the mass deletions of one BulkEntry have removed so far. It
// represents the deletions as an expiry time and key ranges, not as individual rows.
class Survivors final : public Reader {
 public:
  struct Range {
    std::string lower;
    std::string upper;
  };

  // `stored` must outlive this object.
  explicit Survivors(const Reader& stored) : stored_(stored) {}

  // Hides the rows that the expiry sweep of an entry with this log time removes.
  void HideSwept(std::uint64_t time_ms) { swept_before_ms_ = time_ms; }
  // Hides the records in `range`, and their rows in the expiry index. Requires: no part of the range is hidden yet.
  void Hide(Range range);
  // Returns the first part of `range` that was not passed to Hide, or nullopt if there is no such part.
  [[nodiscard]] std::optional<Range> FirstGap(Range range) const;
  [[nodiscard]] std::uint64_t swept_before_ms() const { return swept_before_ms_; }

  [[nodiscard]] std::optional<std::string> Get(std::string_view key) const override;
  // Requires: both bounds are keys of record rows; no further rows are hidden while the iterator is in use.
  [[nodiscard]] std::unique_ptr<Iterator> Scan(std::string_view lower, std::string_view upper) const override;

 private:
  class RecordIterator;

  [[nodiscard]] bool IsInHiddenRange(std::string_view row) const;
  [[nodiscard]] bool IsHiddenExpiry(std::string_view row, std::string_view value) const;

  const Reader& stored_;
  std::uint64_t swept_before_ms_ = 0;
  std::map<std::string, std::string, std::less<>> hidden_;  // disjoint ranges, as upper bound -> lower bound
};

}  // namespace metasrv::sm
