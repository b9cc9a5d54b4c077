#include "ctl/offline/terminal/time_input.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace metasrv::ctl {
namespace {

using ::testing::HasSubstr;

constexpr WallMillis kChristmasEve(1'766'581'500'000);  // 2025-12-24 13:05 UTC

absl::TimeZone Berlin() {
  absl::TimeZone zone;
  EXPECT_TRUE(absl::LoadTimeZone("Europe/Berlin", &zone)) << "install tzdata";
  return zone;
}

// Parses `text` with Berlin as the local zone. Returns the time in UTC, or the error.
std::string ParsedAsUtc(const std::string& text, WallMillis now = kChristmasEve) {
  const auto time = ParseTimeInput(text, now, Berlin());
  return time ? DescribeTime(*time, absl::UTCTimeZone()) : time.error();
}

TEST(TimeInput, EveryFormatParsesToTheRightInstant) {
  for (const auto& [text, utc] :
       std::vector<std::pair<std::string, std::string>>{{"2026-12-24T13:05:07Z", "2026-12-24 13:05:07.000"},
                                                        {"2026-12-24t13:05:07.123999z", "2026-12-24 13:05:07.123"},
                                                        {"2026-12-24 13:05:07.5-03:30", "2026-12-24 16:35:07.500"},
                                                        {"2016-12-31T23:59:60Z", "2016-12-31 23:59:59.999"},
                                                        {"  2026-12-24   13:05 ", "2026-12-24 12:05:00.000"},
                                                        {"2026-07-24 9:05:07", "2026-07-24 07:05:07.000"},
                                                        {"2026-12-24", "2026-12-23 23:00:00.000"},
                                                        {"2028-02-29 UTC", "2028-02-29 00:00:00.000"},
                                                        {"2026-12-24 13:05 +02:00", "2026-12-24 11:05:00.000"},
                                                        {"2026-12-24 13:05 +0200", "2026-12-24 11:05:00.000"},
                                                        {"2026-10-25 02:30 +02:00", "2026-10-25 00:30:00.000"},
                                                        {"10m ago", "2025-12-24 12:55:00.000"},
                                                        {"1h30m ago", "2025-12-24 11:35:00.000"},
                                                        {"1.5 hours 10 seconds ago", "2025-12-24 11:34:50.000"},
                                                        {"2 days ago", "2025-12-22 13:05:00.000"},
                                                        {"yesterday 12:00", "2025-12-23 11:00:00.000"},
                                                        {"Yesterday noon UTC", "2025-12-23 12:00:00.000"},
                                                        {"today midnight", "2025-12-23 23:00:00.000"},
                                                        {"today 13:05", "2025-12-24 12:05:00.000"},
                                                        {"now", "2025-12-24 13:05:00.000"},
                                                        {"@1766581500", "2025-12-24 13:05:00.000"},
                                                        {"@1766581500.25", "2025-12-24 13:05:00.250"}}) {
    EXPECT_EQ(utc + " UTC", ParsedAsUtc(text)) << text;
  }
}

TEST(TimeInput, TodayIsTheDayInTheZoneOfTheInput) {
  const WallMillis late(kChristmasEve.value() + 10 * 3'600'000);  // 00:05 of the next day in Berlin
  EXPECT_EQ("2025-12-24 23:01:00.000 UTC", ParsedAsUtc("today 00:01", late));
  EXPECT_EQ("2025-12-24 00:01:00.000 UTC", ParsedAsUtc("today 00:01 UTC", late));
}

TEST(TimeInput, AnErrorNamesTheInputAndTheRemedy) {
  for (const auto& [text, remedy] : std::vector<std::pair<std::string, std::string>>{
           {"2026-03-29 02:30", "skips this local time; add the offset `+01:00` (before the change) or `+02:00`"},
           {"2026-10-25 02:30", "repeats this local time; add the offset `+02:00` (before the change) or `+01:00`"},
           {"2026-02-29", "no day 2026-02-29"},
           {"2026-24-12 10:00", "year-month-day"},
           {"2026-12-24 24:00", "23:59:59"},
           {"2026-12-24 13:05 CEST", "an offset like"},
           {"2026-12-24 1:05 pm", "an offset like"},
           {"2026-12-24 13:05 +25:00", "an offset like"},
           {"yesterday", "`yesterday 12:00`"},
           {"1 month ago", "is not a unit"},
           {"999999999999999999 weeks ago", "before 1970"},
           {"1969-12-31 UTC", "before 1970"},
           {"@1766581500000", "as a fraction"},
           {"10m", "write it like"},
           {"-10m ago", "write it like"},
           {"24.12.2026", "write it like"},
           {std::string(100'000, '1') + "s ago", "write it like"},
           {"", "write it like"}}) {
    EXPECT_THAT(ParsedAsUtc(text), ::testing::AllOf(HasSubstr("`" + text + "`"), HasSubstr(remedy)));
  }
}

TEST(TimeInput, AnInstantIsDescribedInTheLocalZoneAndInUtc) {
  EXPECT_EQ("2025-12-24 14:05:00.000 CET (+01:00), 2025-12-24 13:05:00.000 UTC", DescribeTime(kChristmasEve, Berlin()));
}

}  // namespace
}  // namespace metasrv::ctl
