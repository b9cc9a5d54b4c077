// Filters, line formats and files of the log (config-and-cli.md §2.2.1, §6.12; administration.md §5.1).
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <future>
#include <iterator>
#include <nlohmann/json.hpp>
#include <regex>
#include <set>

#include "logging/file.h"
#include "logging/filter.h"
#include "logging/format.h"
#include "logging/log.h"
#include "logging/writer.h"

namespace metasrv::logging {
namespace {

namespace fs = std::filesystem;

TEST(LogFilter, TheLongestPrefixDecides) {
  const LogFilter filter("Warn, databend_=Info ,openraft=debug,databend_x=off");
  EXPECT_EQ(filter.LevelOf("grpc"), server::LogLevel::kWarn);
  EXPECT_EQ(filter.LevelOf("databend_meta"), server::LogLevel::kInfo);
  EXPECT_EQ(filter.LevelOf("databend_x"), server::LogLevel::kOff);
  EXPECT_EQ(filter.LevelOf("openraft"), server::LogLevel::kDebug);
}

TEST(LogFilter, LevelsHaveNoCaseAndMistakesAreListed) {
  EXPECT_EQ(LogFilter("INFO").LevelOf("x"), server::LogLevel::kInfo);
  EXPECT_EQ(LogFilter("debug").LevelOf("x"), server::LogLevel::kDebug);
  const LogFilter filter("loud,x=quiet,Error");
  EXPECT_EQ(filter.bad_items(), (std::vector<std::string>{"loud", "x=quiet"}));
  EXPECT_EQ(filter.LevelOf("x"), server::LogLevel::kError);
}

TEST(LogFormat, LinesHaveTheirShapes) {
  const spdlog::log_clock::time_point time(std::chrono::microseconds(1'700'000'000'000'042));
  spdlog::details::log_msg record(time, {"/a/b/c.cc", 12, ""}, "databend_meta", spdlog::level::info, "hello \"you\"");
  const auto line = [&record](const char* format) { return FormatRecord(*MakeLogFormatter(format), record); };
  EXPECT_EQ(line("identical"), "hello \"you\"");
  const std::regex text(R"(2023-11-1\dT\d\d:\d\d:20\.000042[+-]\d\d:\d\d  INFO databend_meta: c\.cc:12 hello "you")");
  EXPECT_TRUE(std::regex_match(line("text"), text)) << line("text");
  const auto json = nlohmann::json::parse(line("json"));
  EXPECT_EQ(json["level"], "INFO");
  EXPECT_EQ(json["fields"]["message"], "hello \"you\"");
  EXPECT_EQ(json["timestamp"].get<std::string>().size(), std::string("2026-08-01T10:20:30.123456+08:00").size());
  record.source = {};
  EXPECT_TRUE(line("text").contains("databend_meta: :0 hello")) << line("text");
}

TEST(LogFormat, ACallersTextNeitherForgesALineNorSteersATerminal) {
  const spdlog::details::log_msg record("", spdlog::level::info, "a\r\nAUDIT: forged\x1b\xc2\x9b\x9b");
  for (const char* format : {"text", "json", "identical"}) {
    const std::string line = FormatRecord(*MakeLogFormatter(format), record);
    EXPECT_EQ(line.find_first_of("\r\n\x1b\x9b"), std::string::npos) << line;
  }
}

// Held up until it is released.
class HangingTarget final : public LogTarget {
 public:
  HangingTarget(std::shared_future<void> released, std::vector<std::string>& lines)
      : released_(std::move(released)), lines_(lines) {}
  bool Write(std::string_view line, std::time_t) override {
    released_.wait();
    lines_.emplace_back(line);
    return true;
  }

 private:
  std::shared_future<void> released_;
  std::vector<std::string>& lines_;
};

TEST(LogWriter, ATargetThatHangsHoldsUpNobodyAndIsToldHowManyLinesItLost) {
  std::promise<void> release;
  std::vector<std::string> lines;
  LogWriter writer(std::make_unique<HangingTarget>(release.get_future().share(), lines),
                   [](std::uint64_t lost) { return "lost " + std::to_string(lost); });
  const std::string line(LogWriter::kBytesMax / 4, 'x');
  constexpr std::size_t kLines = 20;
  for (std::size_t i = 0; i < kLines; ++i) writer.Add(line, 0);
  writer.Close(std::chrono::steady_clock::now());  // does not wait either
  release.set_value();
  writer.Close(std::chrono::steady_clock::time_point::max());
  const std::size_t written = std::ranges::count(lines, line);
  EXPECT_GE(written, 4U);
  EXPECT_LE(written, 8U);
  // In two parts if the thread first ran when some were lost already.
  std::size_t told = 0;
  for (const std::string& each : lines) told += each.starts_with("lost ") ? std::stoul(each.substr(5)) : 0;
  EXPECT_EQ(told, kLines - written);
}

TEST(LogWriter, WhatWasLoggedJustBeforeTheProcessDiesIsWritten) {
  std::promise<void> release;
  release.set_value();
  std::vector<std::string> lines;
  LogWriter writer(std::make_unique<HangingTarget>(release.get_future().share(), lines),
                   [](std::uint64_t) { return ""; });
  for (int i = 0; i < 10000; ++i) writer.Add("x", 0);
  LogWriter::WaitForAll(std::chrono::minutes(1));
  EXPECT_EQ(lines.size(), 10000U);
}

class LogFiles : public ::testing::Test {
 protected:
  void SetUp() override {
    dir_ = ::testing::TempDir() + "/logs-" + ::testing::UnitTest::GetInstance()->current_test_info()->name();
    fs::remove_all(dir_);
  }
  void TearDown() override { fs::remove_all(dir_); }

  std::unique_ptr<LogFile> Open(std::uint64_t max_size, std::uint64_t limit, std::time_t now = kHour) {
    auto file = LogFile::Open({dir_, "databend-meta-1@c", max_size, limit}, now);
    EXPECT_TRUE(file) << file.error().detail;
    return std::move(*file);
  }
  std::size_t Count() const { return std::distance(fs::directory_iterator(dir_), fs::directory_iterator()); }

  static constexpr std::time_t kHour = 1700000000;
  std::string dir_;
};

TEST_F(LogFiles, AreNamedByHourAndNumber) {
  const auto file = Open(1000, 10);
  const std::regex name(R"(.*/databend-meta-1@c\.2023-11-1\d-\d\d\.0\.log)");
  EXPECT_TRUE(std::regex_match(file->path(), name)) << file->path();
}

TEST_F(LogFiles, RollWhenFullAndWithTheHour) {
  const auto file = Open(10, 10);
  file->Write("0123456789", kHour);
  file->Write("x", kHour);
  EXPECT_TRUE(file->path().ends_with(".1.log"));
  file->Write("y", kHour + 3600);
  EXPECT_TRUE(file->path().ends_with(".0.log"));
  EXPECT_EQ(Count(), 3U);
}

TEST_F(LogFiles, OfTheAuditTrailBeginWithTheirFirstLineAndHaveALimitOfTheirOwn) {
  const auto file = Open(1, 1);
  LogFile audit({.dir = dir_, .name = "databend-meta-1@c", .max_size = 1, .limit = 1, .is_audit = true});
  audit.Reopen(kHour);
  EXPECT_EQ(Count(), 1U);
  for (LogFile* target : {&audit, file.get(), file.get(), &audit}) EXPECT_TRUE(target->Write("x", kHour));
  EXPECT_TRUE(audit.path().ends_with(".1.audit.log"));
  EXPECT_TRUE(fs::exists(audit.path()) && fs::exists(file->path()));
  EXPECT_EQ(Count(), 2U);
}

TEST_F(LogFiles, GoOnInTheHoursFileAfterARestart) {
  Open(10, 10)->Write("a", kHour);
  const auto file = Open(10, 10);
  file->Write("b", kHour);
  std::ifstream in(file->path());
  EXPECT_EQ(std::string(std::istreambuf_iterator<char>(in), {}), "a\nb\n");
  EXPECT_EQ(Count(), 1U);
}

TEST_F(LogFiles, GoOnInTheLastFileOfTheHourWhenTheFirstOnesAreDeleted) {
  const std::string last = [&] {
    const auto file = Open(2, 2);
    for (int i = 0; i < 12; ++i) file->Write("x", kHour);
    return file->path();
  }();
  ASSERT_TRUE(last.ends_with(".11.log")) << last;
  const auto file = Open(3, 2);
  file->Write("y", kHour);
  EXPECT_EQ(file->path(), last);
}

TEST_F(LogFiles, KeepAtMostTheirLimitAndLeaveStrangersAlone) {
  fs::create_directories(dir_);
  for (const char* name :
       {"other.log", "databend-meta-1@c2.2020-01-01-00.0.log", "databend-meta-1@c.x.2020-01-01-00.0.log",
        "databend-meta-1@c.2020-01-01-00.0.audit.log.gz", "databend-meta-1@c.2020-01-01-00.0.log.gz"})
    std::ofstream(dir_ + "/" + name) << "x";
  const auto file = Open(1, 3);
  for (int i = 0; i < 6; ++i) file->Write("x", kHour);
  EXPECT_EQ(Count(), 5U + 3U);
  EXPECT_TRUE(fs::exists(file->path()));
}

TEST_F(LogFiles, ComeBackAfterTheyWereMovedAway) {
  const auto file = Open(1000, 10);
  file->Write("a", kHour);
  fs::rename(file->path(), dir_ + "/moved");
  file->Reopen(kHour);
  file->Write("b", kHour);
  EXPECT_TRUE(fs::exists(file->path()));
}

TEST_F(LogFiles, GoOnSoonAfterTheirDirectoryCouldNotBeMade) {
  const auto file = Open(1000, 10);
  fs::remove_all(dir_);
  std::ofstream(dir_) << "in the way";
  file->Reopen(kHour);
  EXPECT_FALSE(file->Write("a", kHour));
  fs::remove(dir_);
  EXPECT_FALSE(file->Write("b", kHour)) << "does not try for every line";
  EXPECT_TRUE(file->Write("c", kHour + 10));
  EXPECT_TRUE(fs::exists(file->path()));
}

TEST_F(LogFiles, AnUnusableDirectoryIsAnError) {
  std::ofstream(::testing::TempDir() + "/plain-file") << "x";
  auto file = LogFile::Open({::testing::TempDir() + "/plain-file/logs", "n", 1, 1}, kHour);
  ASSERT_FALSE(file);
  EXPECT_NE(file.error().detail.find("plain-file"), std::string::npos);
  EXPECT_NE(file.error().code, 0);
}

}  // namespace
}  // namespace metasrv::logging
