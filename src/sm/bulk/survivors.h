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

// The stored state without the rows that the mass deletions of one entry have removed so far. It keeps the deletions as
// a time and ranges, not as rows.
class Survivors final : public Reader {
 public:
  struct Range {
    std::string lower;
    std::string upper;
  };

  // `stored` outlives this.
  explicit Survivors(const Reader& stored) : stored_(stored) {}

  // Hides what the sweep of an entry with this time removes.
  void HideSwept(std::uint64_t time_ms) { swept_before_ms_ = time_ms; }
  // Hides the records in these rows, with their rows of the expiry index. Requires: none of the range is hidden yet.
  void Hide(Range range);
  // The first part of `range` that Hide was not given; none when there is no such part.
  [[nodiscard]] std::optional<Range> FirstGap(Range range) const;
  [[nodiscard]] std::uint64_t swept_before_ms() const { return swept_before_ms_; }

  [[nodiscard]] std::optional<std::string> Get(std::string_view key) const override;
  // Requires: both bounds are those of record rows; nothing is hidden while the iterator is in use.
  [[nodiscard]] std::unique_ptr<Iterator> Scan(std::string_view lower, std::string_view upper) const override;

 private:
  class RecordIterator;

  [[nodiscard]] bool IsInHiddenRange(std::string_view row) const;
  [[nodiscard]] bool IsHiddenExpiry(std::string_view row, std::string_view value) const;

  const Reader& stored_;
  std::uint64_t swept_before_ms_ = 0;
  std::map<std::string, std::string, std::less<>> hidden_;  // upper bound -> lower bound; disjoint
};

}  // namespace metasrv::sm
