#include "archive/writer/head.h"

#include <gtest/gtest.h>

#include "tests/archive/recording.h"

namespace metasrv::archive {
namespace {

class HeadListings : public ::testing::Test, protected TestArchive {
 protected:
  [[nodiscard]] std::optional<Head> ListedHead(const std::optional<Head>& known = std::nullopt) const {
    return ListHead(*store, history.cluster, known).value();
  }
};

TEST_F(HeadListings, FindNothingAmongOtherClustersAndForeignObjects) {
  PutEmptyFull(HistoryNumber(1, Reason::kFirst, 2), 1, 1);
  Put(PrefixOf(history.cluster) + "0-notes");
  EXPECT_FALSE(ListedHead());
}

TEST_F(HeadListings, FindTheEndsOfTheNewestHistory) {
  PutEmptyLog(HistoryNumber(9), 1, 99, 1);
  const HistoryId newest = HistoryNumber(10, Reason::kGap);
  const FullBackup first = PutEmptyFull(newest, 10, 100);
  EXPECT_EQ(ListedHead().value().tail(), first.at);
  const LogObject log = PutEmptyLog(newest, 11, 15, 150);
  const FullBackup last = PutEmptyFull(newest, 20, 200);  // beyond the last log object
  ASSERT_TRUE(store->Delete(NameOf(PutEmptyFull(newest, 30, 300))));
  Put(LogPrefixOf(newest, Tier::kRecent) + "notes");
  Put(PrefixOf(history.cluster) + "notes");
  const Head head = ListedHead().value();
  EXPECT_EQ(head.history, newest);
  EXPECT_EQ(head.first_full, first.at);
  EXPECT_EQ(head.last_full, last.at);
  EXPECT_EQ(head.tail(), log.last);
}

TEST_F(HeadListings, WithAHintFindNewObjectsAndNewHistories) {
  PutEmptyLog(history, 1, 5, 50);
  const auto known = ListedHead();
  const LogObject more = PutEmptyLog(history, 6, 9, 90);
  EXPECT_EQ(ListedHead(known).value().log_end, more.last);
  const LogObject newer = PutEmptyLog(HistoryNumber(2, Reason::kDiverged), 2, 3, 30);
  EXPECT_EQ(ListedHead(known).value().history, newer.history);
  EXPECT_EQ(ListedHead(known).value().log_end, newer.last);
}

TEST_F(HeadListings, WithAHintNoticeDeletedObjectsAndHistories) {
  const HistoryId newest = HistoryNumber(2, Reason::kGap);
  const LogObject logs[] = {PutEmptyLog(history, 1, 2, 20), PutEmptyLog(newest, 4, 5, 50),
                            PutEmptyLog(newest, 6, 9, 90)};
  const auto known = ListedHead();
  ASSERT_TRUE(store->Delete(NameOf(logs[2])));
  EXPECT_EQ(ListedHead(known).value().log_end, logs[1].last);
  ASSERT_TRUE(store->Delete(NameOf(logs[1])));
  EXPECT_EQ(ListedHead(known).value().history, history);
  ASSERT_TRUE(store->Delete(NameOf(logs[0])));
  EXPECT_FALSE(ListedHead(known));
}

TEST_F(HeadListings, ReportTheErrorOfTheStore) {
  store->Cancel();
  EXPECT_FALSE(ListHead(*store, history.cluster, std::nullopt).has_value());
}

}  // namespace
}  // namespace metasrv::archive
