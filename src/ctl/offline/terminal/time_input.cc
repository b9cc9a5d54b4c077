#include "ctl/offline/terminal/time_input.h"

#include <absl/strings/ascii.h>
#include <absl/time/civil_time.h>

#include <array>
#include <charconv>
#include <cstdint>
#include <regex>
#include <utility>

#include "common/result.h"

namespace metasrv::ctl {
namespace {

using ParsedTime = std::expected<absl::Time, std::string>;

// Limits the input, because std::regex recurses once per character and could overflow the stack.
constexpr std::size_t kTimeBytesMax = 100;
// A larger Unix time would be after the year 5000, so it was probably meant as milliseconds.
constexpr std::int64_t kUnixSecondsMax = 100'000'000'000;

std::unexpected<std::string> UnknownTimeForm() {
  return std::unexpected<std::string>(
      "write it like `2026-12-24T13:05:07Z`, `2026-12-24 13:05` (local time), `2026-12-24 13:05 UTC`, "
      "`yesterday 12:00`, `1h30m ago`, `now` or `@1766581500`");
}

// Returns the value of a regex group of at most 18 digits, or 0 if the group did not match.
std::int64_t DigitsOf(const std::string& digits) {
  std::int64_t value = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), value);
  return value;
}

absl::Duration FractionOf(const std::string& digits) {
  return absl::Milliseconds(DigitsOf((digits + "000").substr(0, 3)));
}

ParsedTime ParseUnixTime(const std::string& text) {
  static const std::regex kForm(R"(@(\d{1,18})(?:\.(\d+))?)");
  std::smatch parts;
  if (!std::regex_match(text, parts, kForm)) return UnknownTimeForm();
  const std::int64_t seconds = DigitsOf(parts[1]);
  if (seconds >= kUnixSecondsMax) {
    return std::unexpected("`@` takes seconds since 1970; write milliseconds as a fraction, like `@1766581500.123`");
  }
  return absl::FromUnixSeconds(seconds) + FractionOf(parts[2]);
}

std::expected<absl::Duration, std::string> UnitOf(const std::string& name) {
  constexpr std::array<std::pair<std::string_view, absl::Duration>, 6> kUnits = {{
      {" ms millisecond milliseconds ", absl::Milliseconds(1)},
      {" s sec secs second seconds ", absl::Seconds(1)},
      {" m min mins minute minutes ", absl::Minutes(1)},
      {" h hr hrs hour hours ", absl::Hours(1)},
      {" d day days ", absl::Hours(24)},
      {" w week weeks ", absl::Hours(7 * 24)},
  }};
  for (const auto& [names, unit] : kUnits) {
    if (names.contains(" " + name + " ")) return unit;
  }
  return std::unexpected("`" + name + "` is not a unit; use seconds, minutes, hours, days or weeks, or a date");
}

// Parses a relative time such as "1h30m". The caller has removed the final " ago".
ParsedTime ParseTimeAgo(std::string text, absl::Time now) {
  static const std::regex kFirstTerm(R"((\d{1,18})(?:\.(\d{1,3}))? ?([a-z]+) ?(.*))");
  do {
    std::smatch parts;
    if (!std::regex_match(text, parts, kFirstTerm)) return UnknownTimeForm();
    ASSIGN_OR_RETURN(const auto unit, UnitOf(parts[3]));
    now -= unit * DigitsOf(parts[1]) + unit * absl::ToInt64Milliseconds(FractionOf(parts[2])) / 1000;
    text = parts[4].str();
  } while (!text.empty());
  return now;
}

// `text` is empty (local time), "z", "utc", "gmt", or an offset such as "+02", "+0200", "+02:00" or "utc+02".
std::expected<absl::TimeZone, std::string> ParseZone(const std::string& text, const absl::TimeZone& local) {
  static const std::regex kOffset(R"((?:utc|gmt)?([+-])([01]\d|2[0-3])(?::?([0-5]\d))?)");
  if (text.empty()) return local;
  if (text == "z" || text == "utc" || text == "gmt") return absl::UTCTimeZone();
  std::smatch parts;
  if (!std::regex_match(text, parts, kOffset)) {
    return std::unexpected("`" + text + "` is not a time zone; write `UTC`, or an offset like `+02:00`");
  }
  const auto seconds = static_cast<int>(DigitsOf(parts[2]) * 3600 + DigitsOf(parts[3]) * 60);
  return absl::FixedTimeZone(parts[1] == "-" ? -seconds : seconds);
}

std::expected<absl::CivilDay, std::string> ParseDay(const std::string& text, absl::CivilDay today) {
  if (text == "today") return today;
  if (text == "yesterday") return today - 1;
  const absl::CivilDay day(DigitsOf(text.substr(0, 4)), DigitsOf(text.substr(5, 2)), DigitsOf(text.substr(8, 2)));
  if (day.month() != DigitsOf(text.substr(5, 2)) || day.day() != DigitsOf(text.substr(8, 2))) {
    return std::unexpected("the calendar has no day " + text + "; the order is year-month-day");
  }
  return day;
}

ParsedTime UniqueTimeOf(absl::CivilSecond civil, const absl::TimeZone& zone) {
  const absl::TimeZone::TimeInfo info = zone.At(civil);
  // For a POSIX rule, the C library offers two instants at any date, so check which of them maps back to `civil`.
  const bool is_pre = zone.At(info.pre).cs == civil;
  const bool is_post = zone.At(info.post).cs == civil;
  if (is_pre != is_post || (is_pre && info.pre == info.post)) return is_pre ? info.pre : info.post;
  const std::string offsets = "`" + absl::FormatTime("%Ez", info.trans - absl::Seconds(1), zone) +
                              "` (before the change) or `" + absl::FormatTime("%Ez", info.trans, zone) + "` (after it)";
  const char* what = is_pre ? "repeats" : "skips";
  return std::unexpected(std::string("daylight saving ") + what + " this local time; add the offset " + offsets);
}

ParsedTime ParseCalendarTime(const std::string& text, absl::Time now, const absl::TimeZone& local) {
  enum Group : std::uint8_t { kDay = 1, kWord, kHour, kMinute, kSecond, kFraction, kZone };
  static const std::regex kForm(R"((\d{4}-\d\d-\d\d|today|yesterday))"
                                R"((?:[t ](?:(noon|midnight)|(\d\d?):(\d\d)(?::(\d\d)(?:[.,](\d+))?)?))?)"
                                R"( ?([a-z+-].*)?)");
  std::smatch parts;
  if (!std::regex_match(text, parts, kForm)) return UnknownTimeForm();
  if (!absl::ascii_isdigit(static_cast<unsigned char>(text.front())) && !parts[kWord].matched &&
      !parts[kHour].matched) {
    return std::unexpected("add the time of day, like `" + parts[kDay].str() + " 12:00`");
  }
  ASSIGN_OR_RETURN(const auto zone, ParseZone(parts[kZone], local));
  ASSIGN_OR_RETURN(const auto day, ParseDay(parts[kDay], absl::ToCivilDay(now, zone)));
  const std::int64_t hour = parts[kWord] == "noon" ? 12 : DigitsOf(parts[kHour]);
  const std::int64_t minute = DigitsOf(parts[kMinute]);
  const std::int64_t second = DigitsOf(parts[kSecond]);
  // Unix time has no leap seconds, so second 60 maps to the last millisecond of the minute.
  const bool is_leap = second == 60;
  if (hour > 23 || minute > 59 || second > 60) return std::unexpected("the time of day must be 00:00:00 to 23:59:59");
  const absl::CivilSecond civil(day.year(), day.month(), day.day(), hour, minute, is_leap ? 59 : second);
  const ParsedTime time = UniqueTimeOf(civil, zone);
  if (!time) return time;
  return *time + (is_leap ? absl::Milliseconds(999) : FractionOf(parts[kFraction]));
}

ParsedTime ParseAnyTime(std::string text, absl::Time now, const absl::TimeZone& local) {
  constexpr std::string_view kAgo = " ago";
  absl::AsciiStrToLower(&text);
  absl::RemoveExtraAsciiWhitespace(&text);
  if (text.size() > kTimeBytesMax) return UnknownTimeForm();
  if (text == "now") return now;
  if (text.starts_with('@')) return ParseUnixTime(text);
  if (text.ends_with(kAgo)) return ParseTimeAgo(text.substr(0, text.size() - kAgo.size()), now);
  return ParseCalendarTime(text, now, local);
}

absl::Time AbslTimeOf(WallMillis time) { return absl::FromUnixMillis(static_cast<std::int64_t>(time.value())); }

}  // namespace

std::optional<absl::TimeZone> LocalZone(const std::optional<std::string>& tz) {
  static const std::regex kPosixRule(R"(([A-Za-z]{3,}|<[-+A-Za-z0-9]{3,}>)[-+]?\d.*)");
  if (!tz) return absl::LocalTimeZone();
  const std::string name = tz->substr(tz->starts_with(':') ? 1 : 0);
  absl::TimeZone zone;
  if (name.empty() || name == "GMT" || absl::LoadTimeZone(name, &zone)) return zone;
  const bool is_rule = name.size() <= kTimeBytesMax && std::regex_match(name, kPosixRule);
  return is_rule && absl::LoadTimeZone("libc:localtime", &zone) ? std::optional(zone) : std::nullopt;
}

std::expected<WallMillis, std::string> ParseTimeInput(std::string_view text, WallMillis now,
                                                      const absl::TimeZone& local) {
  ParsedTime time = ParseAnyTime(std::string(text), AbslTimeOf(now), local);
  if (time && *time < absl::UnixEpoch()) time = std::unexpected("it is before 1970; name a later time");
  if (!time) return std::unexpected("invalid time `" + std::string(text) + "`: " + time.error());
  return WallMillis(static_cast<std::uint64_t>(absl::ToUnixMillis(*time)));
}

std::string DescribeTime(WallMillis time, const absl::TimeZone& local) {
  const absl::Time instant = AbslTimeOf(time);
  std::string utc = absl::FormatTime("%Y-%m-%d %H:%M:%E3S UTC", instant, absl::UTCTimeZone());
  if (absl::FormatTime("%Z%Ez", instant, local) == "UTC+00:00") return utc;
  return absl::FormatTime("%Y-%m-%d %H:%M:%E3S %Z (%Ez), ", instant, local) + utc;
}

}  // namespace metasrv::ctl
