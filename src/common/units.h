#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

#include "common/time.h"

namespace metasrv {

// Durations and sizes with units. Errors: the cause and the remedy.

// "90s", "1h30m", "1.5d": ms, s, m, h, d and w. From 10 ms to 100 years.
[[nodiscard]] std::expected<Duration, std::string> ParseDuration(std::string_view text);
// "1GiB", "500 MB", or a number of bytes. Positive.
[[nodiscard]] std::expected<std::uint64_t, std::string> ParseSize(std::string_view text);

// A form that ParseDuration reads: "1h30m".
[[nodiscard]] std::string FormatDuration(Duration duration);

}  // namespace metasrv
