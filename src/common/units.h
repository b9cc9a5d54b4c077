#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

#include "common/time.h"

namespace metasrv {

// Parses and formats durations and sizes with units. An error message tells the user what to write instead.

// Parses a duration such as "90s", "1h30m" or "1.5d". The units are ms, s, m, h, d and w, and the range is 10 ms to 100
// years.
[[nodiscard]] std::expected<Duration, std::string> ParseDuration(std::string_view text);
// Parses a positive size such as "1GiB", "500 MB", or a plain number of bytes.
[[nodiscard]] std::expected<std::uint64_t, std::string> ParseSize(std::string_view text);

// Formats `duration` so that ParseDuration can read it, for example as "1h30m".
[[nodiscard]] std::string FormatDuration(Duration duration);
// Formats a duration as upstream prints it, for example as "1.25s".
[[nodiscard]] std::string UpstreamDurationText(std::uint64_t millis);

}  // namespace metasrv
