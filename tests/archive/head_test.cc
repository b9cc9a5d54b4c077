#include "backup/writer/head.h"

#include <gtest/gtest.h>

#include "tests/archive/recording.h"

namespace metasrv::archive {
namespace {

class Surveys : public ::testing::Test, protected TestArchive {
 protected:
  [[nodiscard]] std::optional<Head> Look(const std::optional<Head>& known = std::nullopt) const {
    return ListHead(*store, history.cluster, known).value();
  }
};

TEST_F(Surveys, FindNothingAmongOtherClustersAndForeignObjects) {
  NameFull(HistoryNumber(1, Reason::kFirst, 2), 1, 1);
  Put(PrefixOf(history.cluster) + "0-notes");
  EXPECT_FALSE(Look());
}

TEST_F(Surveys, FindTheEndsOfTheNewestHistory) {
  NameLog(HistoryNumber(9), 1, 99, 1);
  const HistoryId newest = HistoryNumber(10, Reason::kGap);
  const FullBackup first = NameFull(newest, 10, 100);
  EXPECT_EQ(Look().value().tail(), first.at);
  const LogObject log = NameLog(newest, 11, 15, 150);
  const FullBackup last = NameFull(newest, 20, 200);  // ahead of the log
  ASSERT_TRUE(store->Delete(NameOf(NameFull(newest, 30, 300))));
  Put(LogPrefixOf(newest, Tier::kRecent) + "notes");
  Put(PrefixOf(history.cluster) + "notes");
  const Head head = Look().value();
  EXPECT_EQ(head.history, newest);
  EXPECT_EQ(head.first_full, first.at);
  EXPECT_EQ(head.last_full, last.at);
  EXPECT_EQ(head.tail(), log.last);
}

TEST_F(Surveys, WithAHintFindNewObjectsAndNewHistories) {
  NameLog(history, 1, 5, 50);
  const auto known = Look();
  const LogObject more = NameLog(history, 6, 9, 90);
  EXPECT_EQ(Look(known).value().log_end, more.last);
  const LogObject newer = NameLog(HistoryNumber(2, Reason::kDiverged), 2, 3, 30);
  EXPECT_EQ(Look(known).value().history, newer.history);
  EXPECT_EQ(Look(known).value().log_end, newer.last);
}

TEST_F(Surveys, WithAHintNoticeDeletedObjectsAndHistories) {
  const HistoryId newest = HistoryNumber(2, Reason::kGap);
  const LogObject logs[] = {NameLog(history, 1, 2, 20), NameLog(newest, 4, 5, 50), NameLog(newest, 6, 9, 90)};
  const auto known = Look();
  ASSERT_TRUE(store->Delete(NameOf(logs[2])));
  EXPECT_EQ(Look(known).value().log_end, logs[1].last);
  ASSERT_TRUE(store->Delete(NameOf(logs[1])));
  EXPECT_EQ(Look(known).value().history, history);
  ASSERT_TRUE(store->Delete(NameOf(logs[0])));
  EXPECT_FALSE(Look(known));
}

TEST_F(Surveys, ReportTheErrorOfTheStore) {
  store->Cancel();
  EXPECT_FALSE(ListHead(*store, history.cluster, std::nullopt).has_value());
}

}  // namespace
}  // namespace metasrv::archive
