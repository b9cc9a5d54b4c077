#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "sm/store.h"

namespace metasrv::sm {

// Serves a series of lookups from one open scan while each lies shortly after the one before, because a step of a scan
// costs a tenth of a lookup. It opens a new scan only when the number of misses has doubled, so that a series in any
// other order costs little more than its lookups.
class ReadAhead {
 public:
  using Visitor = std::function<void(std::string_view row, std::string_view value)>;

  // All lookups lie below `end`. `rows` must outlive this object.
  ReadAhead(const Reader& rows, std::string end) : rows_(rows), end_(std::move(end)) {}

  // The value is valid until the next call.
  [[nodiscard]] std::optional<std::string_view> Get(std::string_view row);
  // Visits the rows in [lower, upper). `visit` must not use this object.
  void Visit(std::string_view lower, std::string_view upper, const Visitor& visit);

 private:
  // Moves the scan to the first row from `row` on. Returns false if the caller must look that up itself.
  [[nodiscard]] bool Seek(std::string_view row);

  const Reader& rows_;
  const std::string end_;
  std::unique_ptr<Iterator> scan_;  // stands at the first row from `position_` on
  std::string position_;
  std::uint64_t misses_ = 0;
  std::optional<std::string> value_;  // of the last Get that missed
};

}  // namespace metasrv::sm
