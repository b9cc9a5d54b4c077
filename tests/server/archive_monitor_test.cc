// Tests when the archiver's status leads to a warning.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/archive_service/monitor.h"
#include "server/archive_service/render.h"

namespace metasrv::server {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

// Uses the default intervals: 2 s for log uploads and 6 h for full backups.
class ArchiveMonitorTest : public testing::Test {
 protected:
  static constexpr std::uint64_t kBeginMillis = 1'700'000'000'000;

  ArchiveMonitorTest() { status_.full_time = WallMillis(kBeginMillis); }

  ArchiveReport ReportAt(std::int64_t seconds) {
    return monitor_.Observe(status_, Instant() + Duration::Seconds(seconds),
                            WallMillis(kBeginMillis + static_cast<std::uint64_t>(seconds) * 1000));
  }

  std::vector<std::string> WarningsAt(std::int64_t seconds) {
    std::vector<std::string> texts;
    for (const access::Warning& warning : ReportAt(seconds).warnings) texts.push_back(warning.text);
    return texts;
  }

  archive::ArchiveStatus status_;
  ArchiveMonitor monitor_{{.archive_url = "/archive"}, std::nullopt, {}, true};
};

TEST_F(ArchiveMonitorTest, AnIdleClusterHasAnOldEntryAndNoWarning) {
  status_.end = archive::Mark{LogIndex(7), Term(1), WallMillis(kBeginMillis + 5000), 0};
  const auto message = ToMessage(ReportAt(3600));
  EXPECT_EQ(message.last_entry_age_seconds(), 3595);
  EXPECT_EQ(message.full_backup_age_seconds(), 3600);
  EXPECT_TRUE(message.warnings().empty());
  EXPECT_EQ(ReportAt(1).entry_age, Duration()) << "the writer's clock was ahead";
}

TEST_F(ArchiveMonitorTest, AnUnknownAgeIsNotExportedAsZero) {
  status_.full_time.reset();
  std::vector<prometheus::MetricFamily> families;
  AppendArchiveFamilies(ReportAt(0), families);
  EXPECT_FALSE(families.empty());
  for (const auto& family : families) EXPECT_FALSE(family.name.ends_with("_age_seconds")) << family.name;
}

TEST_F(ArchiveMonitorTest, WarnsOfALagAboveThirtyUploadIntervals) {
  status_.lag = Duration::Seconds(60);
  EXPECT_THAT(WarningsAt(100), ElementsAre());
  status_.lag = Duration::Seconds(61);
  EXPECT_THAT(WarningsAt(101), ElementsAre("the archive lacks writes that are more than 1m old"));
}

TEST_F(ArchiveMonitorTest, GivesEachHistoryAMinuteForItsFirstFullBackup) {
  EXPECT_THAT(WarningsAt(0), ElementsAre());
  status_.full_time.reset();
  EXPECT_THAT(WarningsAt(1000), ElementsAre());
  EXPECT_THAT(WarningsAt(1061), ElementsAre(HasSubstr("no full backup")));
}

TEST_F(ArchiveMonitorTest, WarnsWhenTwoFullBackupsAreMissed) {
  EXPECT_THAT(WarningsAt(43'200), ElementsAre());
  EXPECT_THAT(WarningsAt(43'300), ElementsAre("the last full backup is more than 12h old"));
}

TEST_F(ArchiveMonitorTest, ShowsAGapForAnHour) {
  status_.gaps = 1;
  EXPECT_THAT(WarningsAt(10), ElementsAre(HasSubstr("gap")));
  EXPECT_THAT(WarningsAt(3609), ElementsAre(HasSubstr("gap")));
  EXPECT_THAT(WarningsAt(3610), ElementsAre());
}

TEST_F(ArchiveMonitorTest, ShowsLostRestorePointsForAnHourAndOtherProblemsWhileTheyLast) {
  status_.shortfalls.points_lost_at = Instant() + Duration::Seconds(1);
  EXPECT_THAT(WarningsAt(3600), testing::ElementsAre(HasSubstr("vanished")));
  status_.shortfalls.is_shared = status_.shortfalls.blocks_self_restore = status_.shortfalls.has_clock_skew = true;
  EXPECT_THAT(WarningsAt(3601),
              testing::ElementsAre(HasSubstr("another cluster"), HasSubstr("if_empty"), HasSubstr("clocks")));
}

TEST_F(ArchiveMonitorTest, ShowsMissingHistoriesButLeavesProvenLossesToTheirOwnFinding) {
  status_.shortfalls.left_behind.emplace();
  EXPECT_TRUE(WarningsAt(1).empty());
  status_.shortfalls.left_behind->is_proven = false;
  EXPECT_THAT(WarningsAt(2), testing::ElementsAre(HasSubstr("lacks the histories")));
}

}  // namespace
}  // namespace metasrv::server
