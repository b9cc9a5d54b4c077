#include "archive/catalog.h"

#include <gtest/gtest.h>

#include <string>

#include "tests/archive/recording.h"

namespace metasrv::archive {
namespace {

class Catalogs : public ::testing::Test, protected TestArchive {
 protected:
  // Returns the intervals that match `target`, each as "tag:first-last".
  [[nodiscard]] std::string IntervalsFor(const Target& target) const {
    const Catalog catalog = List();
    std::string text;
    for (const Interval* interval : FindIntervals(catalog, target)) {
      text += (text.empty() ? "" : " ") + ShortName(interval->history()).substr(5) + ":" +
              std::to_string(interval->from().index.value()) + "-" + std::to_string(interval->to.index.value());
    }
    return text;
  }
  [[nodiscard]] std::string AtIndex(std::uint64_t index) const { return IntervalsFor({.index = LogIndex(index)}); }
  [[nodiscard]] std::string AtTime(std::uint64_t time_ms) const { return IntervalsFor({.time = WallMillis(time_ms)}); }

  // Adds a full backup at index `from` and one log object up to index `to`. Each time is ten times its index.
  void PutHistory(const HistoryId& id, std::uint64_t from, std::uint64_t to) const {
    PutEmptyFull(id, from, 10 * from);
    PutEmptyLog(id, from + 1, to, 10 * to);
  }
};

TEST_F(Catalogs, JoinOverlappingLogObjectsIntoOneInterval) {
  PutEmptyFull(history, 10, 100);
  PutEmptyLog(history, 5, 12, 120);
  PutEmptyLog(history, 14, 15, 150);
  PutEmptyLog(history, 11, 20, 200);
  PutEmptyLog(history, 13, 20, 200);
  PutEmptyLog(history, 21, 30, 300);
  EXPECT_EQ(IntervalsFor({}), "101:10-30");
  EXPECT_EQ(List().histories.at(0).intervals.at(0).logs.size(), 3U);
  EXPECT_EQ(AtIndex(9) + AtIndex(31) + AtTime(99) + AtTime(301), "");
  EXPECT_EQ(AtIndex(10) + AtIndex(30) + AtTime(100) + AtTime(300), "101:10-30101:10-30101:10-30101:10-30");
}

TEST_F(Catalogs, EndAnIntervalAtAHoleAndBeginTheNextAtAFullBackup) {
  PutHistory(history, 10, 20);
  PutEmptyLog(history, 22, 30, 300);
  EXPECT_EQ(IntervalsFor({}), "101:10-20");
  PutEmptyFull(history, 25, 250);
  EXPECT_EQ(IntervalsFor({}), "101:25-30");
  EXPECT_EQ(AtIndex(20), "101:10-20");
  EXPECT_EQ(AtIndex(23) + AtTime(230), "");
}

// The seq in a log object's name may be ahead of its entries. The catalog must still pick a single interval, because
// --history cannot choose between the intervals of one history.
TEST_F(Catalogs, NeverMatchTwoIntervalsOfOneHistory) {
  PutEmptyFull(history, 10, 100);
  PutEmptyLog(history, 11, 20, 200, 40);
  PutEmptyFull(history, 25, 200);
  EXPECT_EQ(IntervalsFor({}), "101:25-25");
  EXPECT_EQ(AtTime(200), "101:25-25");
}

TEST_F(Catalogs, IgnoreAFullBackupThatLacksOneOfItsObjects) {
  ASSERT_TRUE(store->Delete(RequestsNameOf(PutEmptyFull(history, 10, 100))));
  ASSERT_TRUE(store->Delete(NameOf(PutEmptyFull(history, 12, 120))));
  PutEmptyLog(history, 11, 20, 200);
  EXPECT_EQ(IntervalsFor({}), "");
  EXPECT_EQ(List().histories.at(0).objects, 3U);
}

TEST_F(Catalogs, CountForeignObjectsAndMakeNoHistoryOfThem) {
  Put("README", "text");
  Put(FullPrefixOf(HistoryNumber(2)) + "notes");
  Put(LogPrefixOf(history, Tier::kRecent) + "notes");
  Put(NameOf(PutEmptyLog(history, 1, 2, 3)), "12345");
  const Catalog catalog = List();
  EXPECT_EQ(catalog.foreign_objects, 3U);
  ASSERT_EQ(catalog.histories.size(), 1U);
  EXPECT_EQ(catalog.histories[0].bytes, 5U);
}

TEST_F(Catalogs, SpanManyPagesOfAListing) {
  PutEmptyFull(history, 0, 0);
  for (std::uint64_t index = 1; index <= 1998; ++index) PutEmptyLog(history, index, index, index);
  EXPECT_EQ(IntervalsFor({}), "101:0-1998");
}

TEST_F(Catalogs, ReachATimeFromALaterFullBackupWhenTheClockWasAheadAtTheFirst) {
  PutEmptyFull(history, 10, 9000);
  PutEmptyLog(history, 11, 30, 300);
  PutEmptyFull(history, 20, 200);
  EXPECT_EQ(AtTime(250), "101:10-30");
  EXPECT_EQ(AtTime(150), "");
}

TEST_F(Catalogs, PreferTheNewerOfHistoriesThatAgree) {
  PutHistory(HistoryNumber(1), 10, 30);
  PutHistory(HistoryNumber(2, Reason::kRekey), 20, 40);
  PutHistory(HistoryNumber(3, Reason::kGap), 25, 50);
  EXPECT_EQ(AtIndex(15), "101:10-30");
  EXPECT_EQ(AtTime(220), "102:20-40");
  EXPECT_EQ(AtIndex(28), "103:25-50");
  EXPECT_EQ(IntervalsFor({}), "103:25-50");
  EXPECT_EQ(IntervalsFor({.index = LogIndex(28), .history = 0x101}), "101:10-30");
}

TEST_F(Catalogs, MatchBothOfTwoHistoriesThatHaveDiverged) {
  PutHistory(HistoryNumber(1), 10, 30);
  PutHistory(HistoryNumber(2, Reason::kDiverged), 20, 25);
  EXPECT_EQ(AtIndex(22), "101:10-30 102:20-25");
  EXPECT_EQ(IntervalsFor({}), "101:10-30 102:20-25");
  EXPECT_EQ(IntervalsFor({.history = 0x102}), "102:20-25");
}

TEST_F(Catalogs, MatchBothHistoriesWhenTheOneBetweenThemIsDeleted) {
  PutHistory(HistoryNumber(1), 10, 30);
  PutHistory(HistoryNumber(3, Reason::kGap), 20, 40);
  EXPECT_EQ(AtIndex(25), "101:10-30 103:20-40");
}

TEST_F(Catalogs, LetARestoredClusterSupersedeTheOldOneButNeverAnEmptyCluster) {
  PutHistory(HistoryNumber(1, Reason::kFirst, 5), 10, 30);
  PutEmptyFull(HistoryNumber(1, Reason::kFirst, 2), 32, 400, 1000);
  EXPECT_EQ(IntervalsFor({}), "201:32-32");
  EXPECT_EQ(AtTime(200), "501:10-30");
  PutEmptyFull(HistoryNumber(1, Reason::kFirst, 7), 3, 500, 0);
  EXPECT_EQ(IntervalsFor({}), "201:32-32");
  PutEmptyLog(HistoryNumber(1, Reason::kFirst, 7), 4, 5, 600, 1);
  EXPECT_EQ(IntervalsFor({}), "201:32-32 701:3-5");
}

TEST_F(Catalogs, PlanOnlyTheLogObjectsBetweenBaseAndTarget) {
  PutEmptyFull(history, 0, 0);
  for (std::uint64_t last = 10; last <= 50; last += 10) PutEmptyLog(history, last - 9, last, 10 * last);
  PutEmptyFull(history, 15, 150);
  PutEmptyFull(history, 45, 450);
  const Interval interval = List().histories.at(0).intervals.at(0);
  const auto last_of_plan = [&](const Target& target) {
    const std::vector<FullBackup> bases = BasesFor(interval, target);
    EXPECT_EQ(bases.size(), 2U);
    const Plan plan = PlanFrom(interval, bases.at(0), target);
    EXPECT_EQ(plan.logs.at(0).first, LogIndex(11));
    return plan.logs.back().last.index.value();
  };
  EXPECT_EQ(last_of_plan({.index = LogIndex(30)}), 30U);
  EXPECT_EQ(last_of_plan({.time = WallMillis(299)}), 30U);
  EXPECT_EQ(last_of_plan({.time = WallMillis(300)}), 40U);  // the next entry may have the same time
}

TEST_F(Catalogs, KnowTheHighestSeqOfAnyObject) {
  EXPECT_EQ(List().SeqMax(), 0U);
  PutEmptyFull(history, 1, 1, 70);
  PutEmptyLog(HistoryNumber(1, Reason::kFirst, 9), 5, 6, 7, 80);  // belongs to no restorable interval
  EXPECT_EQ(List().SeqMax(), 80U);
}

}  // namespace
}  // namespace metasrv::archive
