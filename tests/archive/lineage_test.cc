#include "archive/lineage.h"

#include <gtest/gtest.h>

#include <string>

#include "tests/archive/recording.h"

namespace metasrv::archive {
namespace {

// Production is cluster 1, with the entries 10 to 30 and the times 100 to 300. Cluster 2 comes later.
class Lineage : public ::testing::Test, protected TestArchive {
 protected:
  static constexpr std::uint64_t kBumpedSeq = 1'000'000;
  static constexpr auto kDayLater = static_cast<std::uint64_t>(kTrialPeriod.millis()) + 400;

  Lineage() {
    Put(NameOf(Origin{history.cluster, WallMillis(100), 0, std::nullopt}));
    NameFull(history, 10, 100);
    NameLog(history, 11, 30, 300);
  }

  void BeginSecond(const std::optional<Origin::Parent>& parent, std::uint64_t end_ms = 500) const {
    const std::uint64_t seq = parent ? kBumpedSeq : 1;
    Put(NameOf(Origin{second_.cluster, WallMillis(400), seq, parent}));
    NameFull(second_, 22, 400, seq);
    NameLog(second_, 23, 40, end_ms, seq + 5);
  }

  [[nodiscard]] Origin::Parent At(std::uint64_t index) const { return {history.cluster, history.tag, LogIndex(index)}; }

  // The clusters that `target` may mean.
  [[nodiscard]] std::string Meant(const Target& target = {}) const {
    const Catalog catalog = List();
    std::string text;
    for (const Interval* interval : FindIntervals(catalog, target))
      text += std::to_string(interval->history().cluster.value());
    return text;
  }

  const HistoryId second_ = HistoryNumber(1, Reason::kFirst, 2);
};

TEST_F(Lineage, ARestoreOfTheEndTakesThePlaceOfItsParent) {
  BeginSecond(At(30));
  EXPECT_EQ(Meant(), "2");
  const Catalog catalog = List();
  EXPECT_EQ(ParentOf(catalog, catalog.histories.back()), &catalog.histories.front());
}

TEST_F(Lineage, AClusterContinuesItsGrandparentIfItsParentCompletedNoBackup) {
  const ClusterId parent(3);
  Put(NameOf(Origin{parent, WallMillis(350), kBumpedSeq, At(30)}));
  BeginSecond(Origin::Parent{.cluster = parent, .history = 0, .index = LogIndex(35)});
  EXPECT_EQ(Meant(), "2");
  EXPECT_FALSE(FindLeftBehind(List(), second_));
}

TEST_F(Lineage, ARestoreOfAnEarlierPointMayBeATrial) {
  BeginSecond(At(20));
  EXPECT_EQ(Meant(), "12");
  EXPECT_FALSE(FindLeftBehind(List(), second_));
}

TEST_F(Lineage, ARestoreThatHasRunForADayIsNoTrial) {
  BeginSecond(At(20), kDayLater);
  EXPECT_EQ(Meant(), "2");
}

TEST_F(Lineage, ACopyNeverTakesThePlaceOfAParentThatWentOn) {
  NameLog(history, 31, 35, 450);
  BeginSecond(At(30), kDayLater);
  EXPECT_EQ(Meant(), "12");
}

TEST_F(Lineage, ANamedClusterDecidesByItsOwnPast) {
  BeginSecond(At(20));
  EXPECT_EQ(Meant({.index = LogIndex(25)}), "12");
  EXPECT_EQ(Meant({.index = LogIndex(25), .cluster = history.cluster}), "1");
  EXPECT_EQ(Meant({.index = LogIndex(25), .cluster = second_.cluster}), "2");
  EXPECT_EQ(Meant({.index = LogIndex(15), .cluster = second_.cluster}), "1");
}

TEST_F(Lineage, AClusterThatBeganEmptyHasLeftItsPredecessorBehindForGood) {
  BeginSecond(std::nullopt, kDayLater);
  const LeftBehind left = FindLeftBehind(List(), second_).value();
  EXPECT_TRUE(left.began_empty);
  EXPECT_EQ(left.history, history);
}

TEST_F(Lineage, ARestoreOfAnOlderFileLeavesTheLaterWritesBehind) {
  BeginSecond(Origin::Parent{.cluster = {}, .history = 0, .index = LogIndex(20)});
  const LeftBehind left = FindLeftBehind(List(), second_).value();
  EXPECT_FALSE(left.began_empty);
  EXPECT_EQ(left.end.index, LogIndex(30));
}

}  // namespace
}  // namespace metasrv::archive
