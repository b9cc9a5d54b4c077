#pragma once

#include <absl/time/time.h>

#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include "common/time.h"

namespace metasrv::ctl {

// The zone that `date` uses with this value of TZ; none: the value names no zone. A POSIX rule needs the same value in
// the environment.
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
// Errors, with input and remedy: another form, an impossible date, a local time that daylight saving skips or repeats,
// a time before 1970.
[[nodiscard]] std::expected<WallMillis, std::string> ParseTimeInput(std::string_view text, WallMillis now,
                                                                    const absl::TimeZone& local);

// "2026-12-24 13:05:07.123 CET (+01:00), 2026-12-24 12:05:07.123 UTC"; only the latter if `local` is UTC.
[[nodiscard]] std::string DescribeTime(WallMillis time, const absl::TimeZone& local);

}  // namespace metasrv::ctl
