#pragma once

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "tests/io/small_bulk_table.h"
#include "tests/io/state_store_contract.h"

// The contract tests of sm::BulkWrite and of Store::IsBacklogged.
namespace metasrv::test {

inline std::shared_ptr<std::optional<bool>> StartBulkCommit(sm::BulkWrite& bulk) {
  auto answer = std::make_shared<std::optional<bool>>();
  bulk.Commit([answer](bool ok) { *answer = ok; });
  return answer;
}

// Returns an uncommitted bulk write of two parts, which deletes "a" and puts "b". It exceeds what the store keeps in
// memory.
inline std::unique_ptr<sm::BulkWrite> ReplacingAByB(sm::Store& store) {
  const SmallBulkTable small_table;
  auto bulk = store.NewBulkWrite();
  bulk->Add({{{"a", std::nullopt}}});
  bulk->Add(Putting("b", "2"));
  return bulk;
}

TEST_P(StateStoreContract, TheLastChangeOfAKeyInABulkWriteWinsWithinAndAcrossParts) {
  const SmallBulkTable small_table;
  Put("a", "0");
  Put("c", "0");
  const auto bulk = store().NewBulkWrite();
  std::thread([&bulk] {
    bulk->Add({{{"d", "1"}, {"b", "1"}, {"d", "2"}, {"a", "1"}}});
    bulk->Add({});
    bulk->Add({{{"a", std::nullopt}, {"b", "3"}, {"c", std::nullopt}}});
    bulk->Add(Putting("c", "4"));
  }).join();
  EXPECT_EQ(Show(store()), "a=0 c=0");
  ASSERT_TRUE(Await(StartBulkCommit(*bulk)));
  EXPECT_EQ(Show(store()), "b=3 c=4 d=2");
  EXPECT_EQ(store().Get("a"), std::nullopt);
  Put("b", "5");
  ASSERT_TRUE(Flush());
  CrashAndOpen();
  EXPECT_EQ(Show(store()), "b=5 c=4 d=2");
}

TEST_P(StateStoreContract, AnEmptyBulkWriteChangesNothing) {
  Put("a", "1");
  ASSERT_TRUE(Await(StartBulkCommit(*store().NewBulkWrite())));
  EXPECT_EQ(Show(store()), "a=1");
}

TEST_P(StateStoreContract, ASnapshotMadeBeforeABulkWriteIsReportedNeverSeesIt) {
  Put("a", "1");
  const auto before = store().NewSnapshot();
  const auto committed = StartBulkCommit(*ReplacingAByB(store()));
  const auto at_commit = store().NewSnapshot();
  Put("x", "1");
  const auto between = store().NewSnapshot();
  StartFlush();
  Put("x", "2");
  const auto last = store().NewSnapshot();
  EXPECT_EQ(Show(store()), "a=1 x=2");
  ASSERT_TRUE(Await(committed));
  const auto after = store().NewSnapshot();
  for (int round = 0; round < 3; ++round) {
    EXPECT_EQ(Show(*before), "a=1");
    EXPECT_EQ(Show(*at_commit), "a=1");
    EXPECT_EQ(Show(*between), "a=1 x=1");
    EXPECT_EQ(Show(*last), "a=1 x=2");
    EXPECT_EQ(Show(*after), "b=2 x=2");
    Put("x", "3");
    ASSERT_TRUE(Flush());
  }
}

TEST_P(StateStoreContract, ABulkWriteWithoutCommitHasNoEffectAndMayOutliveItsStore) {
  Put("a", "1");
  ReplacingAByB(store()).reset();
  auto bulk = ReplacingAByB(store());
  ASSERT_TRUE(Flush());
  Reopen();
  bulk.reset();
  EXPECT_EQ(Show(store()), "a=1");
}

TEST_P(StateStoreContract, AnInstallDropsABulkWriteThatBeganBeforeIt) {
  Put("a", "1");
  const auto bulk = ReplacingAByB(store());
  ASSERT_TRUE(Install({{"a", "new"}}));
  ASSERT_TRUE(Await(StartBulkCommit(*bulk)));
  EXPECT_EQ(Show(store()), "a=new");
  const auto committed = StartBulkCommit(*ReplacingAByB(store()));
  ASSERT_TRUE(Install({{"a", "newer"}}));
  ASSERT_TRUE(Await(committed));
  EXPECT_EQ(Show(store()), "a=newer");
  ASSERT_TRUE(Flush());
  CrashAndOpen();
  EXPECT_EQ(Show(store()), "a=newer");
}

TEST_P(StateStoreContract, K4ACrashLeavesAllOfABulkWriteAndTheWritesBeforeItOrNoneOfIt) {
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    NewWorld(seed);
    Put("a", "1");
    ASSERT_TRUE(Flush());
    Put("c", "1");
    const auto committed = StartBulkCommit(*ReplacingAByB(store()));
    if (seed % 3 == 0) {
      ASSERT_TRUE(Await(committed));
    }
    CrashAndOpen();
    const std::string found = Show(store());
    EXPECT_TRUE(found == "a=1" || found == "a=1 c=1" || found == "b=2 c=1") << found;
  }
}

TEST_P(StateStoreContract, K6ABulkWriteReportsADiskErrorAndStaysInvisible) {
  Put("a", "1");
  ASSERT_TRUE(Flush());
  world_->FailNextSync();
  Put("c", "1");
  EXPECT_FALSE(Await(StartBulkCommit(*ReplacingAByB(store()))));
  EXPECT_EQ(store().Get("b"), std::nullopt);
  EXPECT_FALSE(store().Write(Putting("d", "1")));
}

TEST_P(StateStoreContract, SnapshotsOfEveryBatchStayFrozenThroughFlushesAndBulkWrites) {
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    NewWorld(seed);
    const auto small_table = seed % 2 == 0 ? std::make_unique<SmallBulkTable>() : nullptr;
    Prng prng(seed);
    std::map<std::string, std::string> model;
    std::vector<std::pair<std::shared_ptr<const sm::Snapshot>, std::string>> snapshots;
    for (std::uint64_t step = 1; step <= 300; ++step) {
      const sm::WriteBatch batch = RandomBatch(prng, step);
      ApplyTo(model, batch);
      if (prng.Chance(50'000)) {
        const auto bulk = store().NewBulkWrite();
        for (const auto& change : batch.changes) bulk->Add({{change}});
        ASSERT_TRUE(Await(StartBulkCommit(*bulk)));
      } else if (prng.Chance(100'000)) {
        const auto bulk = store().NewBulkWrite();
        std::thread([&] { bulk->AddWhole(batch); }).join();
        ASSERT_TRUE(Await(StartBulkCommit(*bulk)));
      } else {
        ASSERT_TRUE(store().Write(batch));
      }
      if (prng.Chance(100'000)) StartFlush();
      if (prng.Chance(700'000)) snapshots.emplace_back(store().NewSnapshot(), Show(model));
    }
    ASSERT_TRUE(Flush());
    for (const auto& [snapshot, text] : snapshots) ASSERT_EQ(Show(*snapshot), text) << "seed " << seed;
    snapshots.clear();
    CrashAndOpen();
    ASSERT_EQ(Show(store()), Show(model)) << "seed " << seed;
  }
}

TEST_P(StateStoreContract, ABulkWriteOfOnePartIsInvisibleUntilItIsReportedAndFollowsTheWritesBeforeThat) {
  Put("a", "1");
  const auto bulk = store().NewBulkWrite();
  bulk->AddWhole({{{"b", "1"}, {"a", std::nullopt}, {"b", "2"}}});
  Put("b", "0");
  const auto committed = StartBulkCommit(*bulk);
  Put("x", "1");
  const auto before = store().NewSnapshot();
  ASSERT_TRUE(Await(committed));
  EXPECT_EQ(Show(store()), "b=2 x=1");
  ASSERT_TRUE(Flush());
  EXPECT_EQ(Show(*before), "a=1 b=0 x=1");
}

TEST_P(StateStoreContract, AnInstallDropsABulkWriteOfOnePart) {
  const auto bulk = store().NewBulkWrite();
  bulk->AddWhole(Putting("b", "2"));
  ASSERT_TRUE(Install({{"a", "new"}}));
  ASSERT_TRUE(Await(StartBulkCommit(*bulk)));
  EXPECT_EQ(Show(store()), "a=new");
}

TEST_P(StateStoreContract, ACompletedFlushEndsABacklog) {
  for (std::uint64_t i = 0; i < 1000 && !store().IsBacklogged(); ++i) Put(Numbered("k", i), std::string(1000, 'v'));
  ASSERT_TRUE(Flush());
  EXPECT_FALSE(store().IsBacklogged());
}

}  // namespace metasrv::test
