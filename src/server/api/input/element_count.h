#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "json/elements.h"
#include "server/api/limits.h"

namespace metasrv::server {

using json::Element;

// Counts the elements of one request against the limits.
class ElementCount {
 public:
  // `limits` outlive this.
  explicit ElementCount(const RequestLimits& limits) : limits_(limits) {}

  // False: the element is beyond its limit.
  [[nodiscard]] bool Add(Element element);
  // All elements so far.
  [[nodiscard]] std::uint64_t total() const { return total_; }

  // The first limit that was exceeded, with the remedy. `is_complete`: the whole request was counted.
  [[nodiscard]] std::optional<std::string> Refusal(bool is_complete) const;

 private:
  [[nodiscard]] std::uint64_t count(Element element) const { return counts_[static_cast<std::size_t>(element)]; }
  // 0: no limit.
  [[nodiscard]] std::uint64_t LimitOf(Element element) const;

  const RequestLimits& limits_;
  std::array<std::uint64_t, static_cast<std::size_t>(Element::kIgnored) + 1> counts_{};
  std::uint64_t total_ = 0;
  std::optional<Element> exceeded_;
};

}  // namespace metasrv::server
