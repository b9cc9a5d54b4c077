#pragma once

#include <absl/time/time.h>

#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include "common/time.h"

namespace metasrv::ctl {

// Returns the zone that `date` uses with this value of TZ, or nullopt if the value names no zone. If `tz` is a POSIX
// rule, the environment's TZ must have the same value, because the C library evaluates it.
[[nodiscard]] std::optional<absl::TimeZone> LocalZone(const std::optional<std::string>& tz);

// Parses a time as operators write it, in upper or lower case:
//
//   2026-12-24T13:05:07.123Z    RFC 3339; a space may replace the T
//   2026-12-24 13:05[:07]       in the zone `local`, unless "UTC", "Z" or an offset follows
//   2026-12-24                  the start of that day
//   today 13:05, yesterday noon, yesterday midnight (the start of that day)
//   10m ago, 1h30m ago, 2 days ago (48 hours), now
//   @1766581500[.123]           seconds since 1970
//
// Digits below a millisecond are dropped. A time in the future is valid.
// Errors: an unknown form, an impossible date, a local time that daylight saving skips or repeats, or a time before
// 1970. The text quotes the input and names the remedy.
[[nodiscard]] std::expected<WallMillis, std::string> ParseTimeInput(std::string_view text, WallMillis now,
                                                                    const absl::TimeZone& local);

// Returns a text such as "2026-12-24 13:05:07.123 CET (+01:00), 2026-12-24 12:05:07.123 UTC". If `local` is UTC,
// returns only the second part.
[[nodiscard]] std::string DescribeTime(WallMillis time, const absl::TimeZone& local);

}  // namespace metasrv::ctl
