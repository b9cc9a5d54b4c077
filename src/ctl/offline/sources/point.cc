#include "ctl/offline/sources/point.h"

#include <utility>

#include "common/parse.h"
#include "common/result.h"
#include "ctl/offline/terminal/time_input.h"

namespace metasrv::ctl {

namespace {

std::expected<Point, std::string> ParseTime(const std::string& text, const std::string& flag,
                                            const Terminal& terminal) {
  const std::optional<absl::TimeZone> zone = LocalZone(terminal.time_zone);
  const WallMillis now = terminal.clock.WallNow();
  const auto time = ParseTimeInput(text, now, zone.value_or(absl::UTCTimeZone()));
  if (!time) return std::unexpected(flag + ": " + time.error());
  // An unknown TZ matters only for a local time, which is recognized by its parsing differently in another zone.
  if (!zone && ParseTimeInput(text, now, absl::FixedTimeZone(1)) != time) {
    return std::unexpected(flag + ": `" + text + "` is a local time, and TZ='" + terminal.time_zone.value_or("") +
                           "' names no time zone of this machine. Correct TZ, or add `UTC` or an offset like `+02:00`");
  }
  return Point{{.time = *time}, flag, DescribeTime(*time, zone.value_or(absl::UTCTimeZone()))};
}

}  // namespace

std::expected<Point, std::string> Point::Parse(const std::optional<std::string>& text, std::string flag,
                                               const Terminal& terminal) {
  if (!text) return Point{{}, std::move(flag)};
  if (const auto index = ParseNumber(*text)) return Point{{.index = LogIndex(*index)}, std::move(flag)};
  return ParseTime(*text, flag, terminal);
}

std::expected<Point, std::string> Point::Of(const SourceOptions& source, const Terminal& terminal) {
  if (source.to_index) return Point{{.index = LogIndex(*source.to_index)}};
  if (!source.to_time) return Point();
  ASSIGN_OR_RETURN(Point point, ParseTime(*source.to_time, "--to-time", terminal));
  point.flag.clear();
  return point;
}

std::string Point::Text() const {
  if (target.time) return time_text;
  return target.index ? "entry " + std::to_string(target.index->value()) : "the end of the archive";
}

Point Point::JustBefore() const {
  const auto less = [](auto value) { return decltype(value)(value.value() - (value.value() > 0 ? 1 : 0)); };
  if (target.time) return {{.time = less(*target.time)}, flag, time_text};
  return {{.index = less(target.index.value_or(LogIndex()))}, flag};
}

bool Point::IsBefore(const archive::TimedEntry& entry) const {
  return (target.time && *target.time < entry.time) || (target.index && *target.index < entry.entry.id.index);
}

bool Point::IsBefore(const restore::Replayed& state) const {
  return (target.time && *target.time < state.time) || (target.index && *target.index < state.index);
}

bool Point::IsAfter(const archive::TimedEntry& entry) const {
  return (target.time && *target.time > entry.time) || (target.index && *target.index > entry.entry.id.index);
}

bool Point::IsBefore(const Point& other) const {
  return (target.time && other.target.time > target.time) || (target.index && other.target.index > target.index);
}

}  // namespace metasrv::ctl
