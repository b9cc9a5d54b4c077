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

// Counts the elements of one request (operations, conditions, keys and so on) against the request limits.
class ElementCount {
 public:
  // `limits` outlives this object.
  explicit ElementCount(const RequestLimits& limits) : limits_(limits) {}

  // Counts one element. Returns false if that exceeds the limit for its kind.
  [[nodiscard]] bool Add(Element element);
  // Returns the number of elements of all kinds counted so far.
  [[nodiscard]] std::uint64_t total() const { return total_; }

  // Returns an error message, with the remedy, for the first limit that was exceeded. `is_complete` says whether the
  // whole request was counted.
  [[nodiscard]] std::optional<std::string> Refusal(bool is_complete) const;

 private:
  [[nodiscard]] std::uint64_t count(Element element) const { return counts_[static_cast<std::size_t>(element)]; }
  // Returns 0 if there is no limit.
  [[nodiscard]] std::uint64_t LimitOf(Element element) const;

  const RequestLimits& limits_;
  std::array<std::uint64_t, static_cast<std::size_t>(Element::kIgnored) + 1> counts_{};
  std::uint64_t total_ = 0;
  std::optional<Element> exceeded_;
};

}  // namespace metasrv::server
