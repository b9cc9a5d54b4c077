#include "archive/lineage.h"

#include <gtest/gtest.h>

#include <string>

#include "tests/archive/recording.h"

namespace metasrv::archive {
namespace {

// Cluster 1 is production. Its archive has the entries 10 to 30, with the times 100 to 300. The tests add cluster 2,
// which begins later.
class Lineage : public ::testing::Test, protected TestArchive {
 protected:
  static constexpr std::uint64_t kBumpedSeq = 1'000'000;  // the first seq of a restored cluster
  // When cluster 2 is a day old.
  static constexpr auto kDayLater = static_cast<std::uint64_t>(kTrialPeriod.millis()) + 400;

  Lineage() {
    Put(NameOf(Origin{history.cluster, WallMillis(100), 0, std::nullopt}));
    PutEmptyFull(history, 10, 100);
    PutEmptyLog(history, 11, 30, 300);
  }

  // Adds cluster 2, which runs from the time 400 to `end_ms`. It was restored from `parent`, or else began empty.
  void AddSecondCluster(const std::optional<Origin::Parent>& parent, std::uint64_t end_ms = 500) const {
    const std::uint64_t seq = parent ? kBumpedSeq : 1;
    Put(NameOf(Origin{second_.cluster, WallMillis(400), seq, parent}));
    PutEmptyFull(second_, 22, 400, seq);
    PutEmptyLog(second_, 23, 40, end_ms, seq + 5);
  }

  // Adds cluster 2 as a restore of entry 20 that has since used `seqs` seqs of its own. Returns its full backup.
  FullBackup AddRestoreDrill(std::uint64_t seqs) const {
    const std::uint64_t seq = 20;
    Put(NameOf(Origin{second_.cluster, WallMillis(400), seq, At(20)}));
    PutEmptyLog(second_, 23, 25, 410, seq + seqs);
    return PutEmptyFull(second_, 22, 400, seq);
  }

  [[nodiscard]] Origin::Parent At(std::uint64_t index) const { return {history.cluster, history.tag, LogIndex(index)}; }

  // Returns the ids of the clusters that match `target`, as concatenated digits.
  [[nodiscard]] std::string ClustersFor(const Target& target = {}) const {
    const Catalog catalog = List();
    std::string text;
    for (const Interval* interval : FindIntervals(catalog, target))
      text += std::to_string(interval->history().cluster.value());
    return text;
  }

  const HistoryId second_ = HistoryNumber(1, Reason::kFirst, 2);
};

TEST_F(Lineage, ARestoreOfTheEndSupersedesItsParent) {
  AddSecondCluster(At(30));
  EXPECT_EQ(ClustersFor(), "2");
  const Catalog catalog = List();
  EXPECT_EQ(ParentOf(catalog, catalog.histories.back()), &catalog.histories.front());
}

TEST_F(Lineage, AClusterContinuesItsGrandparentIfItsParentCompletedNoBackup) {
  const ClusterId parent(3);
  Put(NameOf(Origin{parent, WallMillis(350), kBumpedSeq, At(30)}));
  AddSecondCluster(Origin::Parent{.cluster = parent, .history = 0, .index = LogIndex(35)});
  EXPECT_EQ(ClustersFor(), "2");
  EXPECT_FALSE(FindLeftBehind(List(), second_));
}

TEST_F(Lineage, ARestoreOfAnEarlierPointMayBeATrial) {
  AddSecondCluster(At(20));
  EXPECT_EQ(ClustersFor(), "12");
  EXPECT_FALSE(FindLeftBehind(List(), second_));
}

TEST_F(Lineage, ARestoreInPlaceBecomesTheEndWithItsFirstWriteAlthoughItsSeqIsLower) {
  Put(NameOf(Origin{second_.cluster, WallMillis(400), 5, Origin::Parent{{}, 0, LogIndex(5)}}));
  Put(NameOf(Replacement{second_.cluster, WallMillis(400), 5, 1}));
  PutEmptyFull(second_, 8, 400, 5);
  EXPECT_EQ(ClustersFor(), "12");
  PutEmptyLog(second_, 9, 9, 410, 6);
  EXPECT_EQ(ClustersFor(), "2");
  EXPECT_EQ(FindLeftBehind(List(), second_).value().history, history);
  EXPECT_EQ(List().foreign_objects, 0U);
  PutEmptyLog(history, 31, 35, 450);
  EXPECT_EQ(ClustersFor(), "12") << "the original has written since";
}

TEST_F(Lineage, AnImportUnderTheSameClusterIdReplacesOnlyTheHistoriesBeforeIt) {
  const HistoryId imported = HistoryNumber(2, Reason::kDiverged);
  PutEmptyFull(imported, 22, 400, 20);
  PutEmptyLog(imported, 23, 25, 410, 21);
  EXPECT_EQ(ClustersFor(), "11");
  Put(NameOf(Replacement{history.cluster, WallMillis(400), 20, 2}));
  EXPECT_EQ(ClustersFor(), "1");
  PutEmptyFull(HistoryNumber(3, Reason::kDiverged), 24, 500, kBumpedSeq);
  EXPECT_EQ(ClustersFor(), "11");
}

TEST_F(Lineage, ARestoreAtNewAddressesThatHasRunForADayBecomesTheEndAlthoughItsSeqIsLower) {
  PutEmptyLog(history, 31, 35, 350, 2 * kBumpedSeq);
  AddSecondCluster(Origin::Parent{{}, 0, LogIndex(20)}, kDayLater);
  EXPECT_EQ(ClustersFor(), "2");
}

TEST_F(Lineage, ARestoreOfTheEndOfACopyThatLagsLeavesWritesBehind) {
  AddSecondCluster(At(20));
  EXPECT_EQ(FindLeftBehind(List(), second_, /*is_restored_to_end=*/true).value().end.index, LogIndex(30));
}

TEST_F(Lineage, AThirdClusterFromAFileHidesNoWritesThatALaggingCopyLacked) {
  AddSecondCluster(At(20));
  const HistoryId third = HistoryNumber(1, Reason::kFirst, 3);
  Put(NameOf(Origin{third.cluster, WallMillis(600), kBumpedSeq + 5, Origin::Parent{{}, 0, LogIndex(40)}}));
  PutEmptyFull(third, 42, 600, kBumpedSeq + 5);
  EXPECT_EQ(FindLeftBehind(List(), second_, /*is_restored_to_end=*/true).value().history, history);
}

TEST_F(Lineage, ARestoreThatHasRunForADayIsNoTrial) {
  AddSecondCluster(At(20), kDayLater);
  EXPECT_EQ(ClustersFor(), "2");
}

TEST_F(Lineage, ACopyNeverSupersedesAParentWithLaterWrites) {
  PutEmptyLog(history, 31, 35, 450);
  AddSecondCluster(At(30), kDayLater);
  EXPECT_EQ(ClustersFor(), "12");
}

TEST_F(Lineage, ATargetWithAClusterSelectsTheIntervalInThatClustersAncestry) {
  AddSecondCluster(At(20));
  EXPECT_EQ(ClustersFor({.index = LogIndex(25)}), "12");
  EXPECT_EQ(ClustersFor({.index = LogIndex(25), .cluster = history.cluster}), "1");
  EXPECT_EQ(ClustersFor({.index = LogIndex(25), .cluster = second_.cluster}), "2");
  EXPECT_EQ(ClustersFor({.index = LogIndex(15), .cluster = second_.cluster}), "1");
}

TEST_F(Lineage, AClusterThatBeganEmptyLacksItsPredecessorsWritesEvenAfterADay) {
  AddSecondCluster(std::nullopt, kDayLater);
  const LeftBehind left = FindLeftBehind(List(), second_).value();
  EXPECT_TRUE(left.began_empty);
  EXPECT_EQ(left.history, history);
}

TEST_F(Lineage, ARestoreOfAnOlderFileLeavesTheLaterWritesBehind) {
  AddSecondCluster(Origin::Parent{.cluster = {}, .history = 0, .index = LogIndex(20)});
  const LeftBehind left = FindLeftBehind(List(), second_).value();
  EXPECT_FALSE(left.began_empty);
  EXPECT_TRUE(left.is_proven);
  EXPECT_EQ(left.end.index, LogIndex(30));
}

TEST_F(Lineage, AMissingHistoryProvesNoLossOfWrites) {
  const HistoryId third = HistoryNumber(3, Reason::kGap);
  PutEmptyFull(third, 50, 500);
  EXPECT_FALSE(FindLeftBehind(List(), third).value().is_proven);
  PutEmptyFull(HistoryNumber(2, Reason::kDiverged), 40, 400);
  EXPECT_TRUE(FindLeftBehind(List(), third).value().is_proven);
}

TEST_F(Lineage, ASmallerSeqProvesALossOfWritesDespiteAMissingHistory) {
  const HistoryId third = HistoryNumber(3, Reason::kGap);
  PutEmptyFull(third, 50, 500, 20);
  EXPECT_TRUE(FindLeftBehind(List(), third).value().is_proven);
}

TEST_F(Lineage, AMissingParentClusterProvesNoLossOfWrites) {
  AddSecondCluster(Origin::Parent{.cluster = ClusterId(3), .history = 0, .index = LogIndex(35)});
  EXPECT_FALSE(FindLeftBehind(List(), second_).value().is_proven);
}

TEST_F(Lineage, ADrillWithoutWritesCountsOnlyUntilProductionHasOutlivedIt) {
  AddRestoreDrill(0);
  EXPECT_EQ(FindUnambiguousEnd(List()).error(), SelfRestoreObstacle::kAmbiguous);
  EXPECT_FALSE(FindLeftBehind(List(), history));
  PutEmptyLog(history, 31, 35, 450);
  EXPECT_EQ(ClustersFor(), "1");
  EXPECT_TRUE(FindUnambiguousEnd(List()));
}

TEST_F(Lineage, AResumedParentLacksTheWritesOfTheClusterRestoredFromIt) {
  AddRestoreDrill(1);
  PutEmptyLog(history, 31, 35, 450);
  const LeftBehind left = FindLeftBehind(List(), history).value();
  EXPECT_EQ(left.history, second_);
  EXPECT_FALSE(left.began_empty);
  EXPECT_EQ(FindUnambiguousEnd(List()).error(), SelfRestoreObstacle::kAmbiguous);
}

TEST_F(Lineage, NewerWritesWithoutAFullBackupAreNeverPassedOver) {
  ASSERT_TRUE(store->Delete(NameOf(AddRestoreDrill(1))));
  const Catalog catalog = List();
  EXPECT_EQ(FindUnambiguousEnd(catalog).error(), SelfRestoreObstacle::kIncomplete);
  EXPECT_EQ(FindUnrestorable(catalog, catalog.histories.front().intervals.front()).at(0).history, second_);
  EXPECT_EQ(FindLeftBehind(catalog, history).value().history, second_);
}

TEST_F(Lineage, AMissingLogObjectKeepsANodeFromRestoringTheEnd) {
  PutEmptyLog(history, 33, 35, 450);
  EXPECT_EQ(FindUnambiguousEnd(List()).error(), SelfRestoreObstacle::kIncomplete);
}

TEST(ArchiveContent, IsEmptyOnlyWithoutClustersOrWithCompleteHistoriesThatHaveNoWrite) {
  const TestArchive archive;
  archive.Put("notes");
  EXPECT_FALSE(archive.List().HoldsData());
  archive.Put(NameOf(Origin{archive.history.cluster, WallMillis(100), 0, std::nullopt}));
  EXPECT_TRUE(archive.List().HoldsData());
  archive.PutEmptyLog(archive.history, 3, 4, 110, 0);
  EXPECT_TRUE(archive.List().HoldsData());
  archive.PutEmptyFull(archive.history, 2, 100, 0);
  EXPECT_FALSE(archive.List().HoldsData());
  archive.PutEmptyLog(archive.history, 5, 5, 120, 1);
  EXPECT_TRUE(archive.List().HoldsData());
}

}  // namespace
}  // namespace metasrv::archive
