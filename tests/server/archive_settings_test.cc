// Tests the [backup] table of the configuration: units, defaults, errors, and its share of the memory budget.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <nlohmann/json.hpp>

#include "common/units.h"
#include "config/backup.h"
#include "config/memory_budget.h"

namespace metasrv::config {
namespace {

using testing::HasSubstr;

std::expected<Config, std::string> WithBackup(const std::string& table) {
  Config config;
  auto done = ApplyToml("[backup]\n" + table, config);
  if (done) done = NormaliseValues(config);
  if (done) done = CheckBackupKeys(config);
  if (!done) return std::unexpected(done.error());
  return config;
}

TEST(Units, ADurationIsASumOfNumbersWithUnits) {
  const std::map<std::string, std::string> forms{{"10ms", "10ms"},  {"90s", "1m30s"}, {"1h 30m", "1h30m"},
                                                 {"1.5d", "1d12h"}, {"2 w", "14d"},   {"36500d", "36500d"}};
  for (const auto& [text, normal] : forms) {
    EXPECT_EQ(FormatDuration(ParseDuration(text).value()), normal);
    EXPECT_EQ(ParseDuration(text), ParseDuration(normal));
  }
  for (const char* text : {"", "7", "d", "-1s", "0s", "9ms", "36501d", "1M", "7 days", "1h30", "1.2.3s", "1e3s"}) {
    EXPECT_FALSE(ParseDuration(text)) << text;
  }
}

TEST(Units, ASizeIsBytesOrANumberWithAUnit) {
  const std::map<std::string, std::uint64_t> sizes{{"1", 1}, {"1.5KiB", 1536}, {"500 MB", 500'000'000}};
  for (const auto& [text, bytes] : sizes) EXPECT_EQ(ParseSize(text), bytes);
  for (const char* text : {"", "0", "-1", "1G", "1gib", "1GiB 1MiB", "99999999999TiB"}) {
    EXPECT_FALSE(ParseSize(text)) << text;
  }
}

TEST(BackupTable, IsOffAndNotShownByDefault) {
  const Config config = WithBackup("").value();
  EXPECT_EQ(LogKeepBytes(config.backup), 0U);
  EXPECT_FALSE(nlohmann::json::parse(ShowConfig(config)).contains("backup"));
}

TEST(BackupTable, IsShownWithItsDefaults) {
  EXPECT_EQ(nlohmann::json::parse(ShowConfig(WithBackup("url = '/a'").value()))["backup"],
            nlohmann::json::parse(R"({"url": "/a", "retention": "7d", "full_interval": "6h", "upload_interval": "2s",
                                      "log_keep": 1073741824, "key_file": null})"));
}

TEST(BackupTable, AShortRetentionShortensTheDefaultFullInterval) {
  const Config config = WithBackup("url = '/a'\nretention = '1h'\nupload_interval = '4s'\nlog_keep = 4096").value();
  const archive::ArchiverOptions options = ArchiverOptionsOf(config.backup);
  EXPECT_EQ(options.full_interval, Duration::Seconds(3600));
  EXPECT_EQ(options.listing_interval, Duration::Seconds(30));
  EXPECT_EQ(LogKeepBytes(config.backup), 4096U);
}

TEST(BackupTable, ARefusalNamesTheKeyAndTheRemedy) {
  const std::map<std::string, std::string> refusals{
      {"retention = '1d'", "`backup.retention`.* is set but `backup.url` is not.*set the URL"},
      {"url = '/a'\nretention = 7", "`backup.retention`.* is `7`: write a number with a unit"},
      {"url = '/a'\nupload_interval = '0s'", "`backup.upload_interval`.*from 10ms"},
      {"url = '/a'\nlog_keep = -1", "`backup.log_keep`.*write bytes"},
      {"url = '/a'\nfull_interval = '8d'", "`backup.full_interval`.* is 8d, more than the 7d of `backup.retention`"}};
  for (const auto& [table, pattern] : refusals) {
    const auto config = WithBackup(table);
    EXPECT_THAT(config ? "accepted" : config.error(), testing::ContainsRegex(pattern));
  }
}

TEST(BackupTable, AnEmptyUrlMeansNoArchiveOnlyIfNothingElseAsksForOne) {
  EXPECT_FALSE(WithBackup("url = ''").value().backup.is_on());
  EXPECT_THAT(WithBackup("url = ''\nkey_file = '/k'").error(), HasSubstr("nothing would be archived"));
}

TEST(BackupTable, AnUnusableKeyFileNeverMeansNoEncryption) {
  const std::map<std::string, std::string> errors{
      {"", "is empty"}, {"/missing/key", "cannot read"}, {"/dev/null", "holds no key"}};
  for (const auto& [path, error] : errors) {
    const auto key = ReadArchiveKey(WithBackup("url = '/a'\nkey_file = '" + path + "'").value());
    EXPECT_THAT(key ? "accepted" : key.error(), HasSubstr(error));
  }
}

TEST(BackupTable, TakesItsBuffersFromTheBlockCache) {
  Config config = WithBackup("url = '/a'").value();
  for (std::uint64_t budget = 128ULL << 20U; budget < 1ULL << 40U; budget += budget / 7) {
    config.memory_budget = budget;
    const MemoryPlan plan = PlanMemory(config, {});
    EXPECT_GT(plan.archive_object, 0U) << budget;
    EXPECT_GT(plan.block_cache, 0U) << budget;
    EXPECT_EQ(plan.block_cache, std::min(DivideMemory(budget).block_cache - plan.archive, std::uint64_t{192} << 20U))
        << budget;
  }
}

}  // namespace
}  // namespace metasrv::config
