#pragma once

#include <absl/strings/ascii.h>

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace metasrv {

// Returns nullopt unless all of `text` is a number that fits `Number`. Spaces and a plus sign are rejected.
template <class Number = std::uint64_t>
[[nodiscard]] std::optional<Number> ParseNumber(std::string_view text, int base = 10) {
  Number number{};
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, base);
  return error == std::errc() && end == text.data() + text.size() ? std::optional(number) : std::nullopt;
}

// Removes everything up to and including the first `separator` from `text`, and returns the part before the separator.
// If there is no separator, it takes all of `text`.
inline std::string_view TakeUntil(std::string_view& text, char separator) {
  const std::string_view part = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(part.size() + 1, text.size()));
  return part;
}

// The next two functions adapt Abseil's, whose string_view is another type than the standard's in Debian 12.

// Changes ASCII letters only, whatever the locale.
[[nodiscard]] inline std::string Lowercase(std::string_view text) {
  return absl::AsciiStrToLower({text.data(), text.size()});
}

// Returns `text` without leading and trailing ASCII white space.
[[nodiscard]] inline std::string_view TrimSpace(std::string_view text) {
  const absl::string_view trimmed = absl::StripAsciiWhitespace({text.data(), text.size()});
  return {trimmed.data(), trimmed.size()};
}

}  // namespace metasrv
