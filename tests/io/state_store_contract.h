#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/prng.h"
#include "tests/io/state_world.h"

// The contract of sm::Store (docs/internals/storage.md) as tests. An implementation describes its world and
// instantiates the suite:
//
//   INSTANTIATE_TEST_SUITE_P(Simulated, StateStoreContract, testing::Values(&MakeSimStateWorld));
namespace metasrv::test {

class StateStoreContract : public testing::TestWithParam<MakeStateWorld> {
 protected:
  void SetUp() override { NewWorld(1); }

  void NewWorld(std::uint64_t seed) {
    world_.reset();
    world_ = GetParam()(seed);
    Open();
  }
  void Open() {
    const auto opened = world_->Open();
    ASSERT_TRUE(opened.has_value()) << opened.error().detail;
  }
  void Reopen() {
    world_->Close();
    Open();
  }
  void CrashAndOpen() {
    world_->Crash();
    Open();
  }

  sm::Store& store() { return world_->store(); }
  void Put(const std::string& key, const std::string& value) { ASSERT_TRUE(store().Write(Putting(key, value))); }

  // Starts the operation and says where its answer will appear.
  std::shared_ptr<std::optional<bool>> StartFlush() {
    auto answer = std::make_shared<std::optional<bool>>();
    store().Flush([answer](bool ok) { *answer = ok; });
    return answer;
  }
  static std::shared_ptr<std::optional<bool>> StartCommit(sm::Installer& installer) {
    auto answer = std::make_shared<std::optional<bool>>();
    installer.Commit([answer](bool ok) { *answer = ok; });
    return answer;
  }
  bool Await(const std::shared_ptr<std::optional<bool>>& answer) {
    world_->RunUntil([&] { return answer->has_value(); });
    return **answer;
  }
  bool Flush() { return Await(StartFlush()); }
  bool Install(std::vector<sm::Row> rows) {
    const auto installer = store().NewInstaller();
    installer->Add(std::move(rows));
    return Await(StartCommit(*installer));
  }

  // Overwrites, deletes and adds a few rows out of a small set of keys; "applied" counts the batches.
  static sm::WriteBatch RandomBatch(Prng& prng, std::uint64_t number) {
    sm::WriteBatch batch;
    for (std::uint64_t left = prng.Below(6); left > 0; --left) {
      std::string key = "k" + std::to_string(prng.Below(12));
      if (prng.Chance(300'000)) {
        batch.Delete(std::move(key));
      } else {
        batch.Put(std::move(key), std::string(prng.Below(60), static_cast<char>('a' + number % 26)));
      }
    }
    batch.Put("applied", std::to_string(number));
    return batch;
  }

  std::unique_ptr<StateWorld> world_;
};

// --- An ordered map ---

TEST_P(StateStoreContract, ANewStoreIsEmpty) {
  EXPECT_EQ(Show(store()), "");
  EXPECT_EQ(store().Get("a"), std::nullopt);
}

TEST_P(StateStoreContract, K1AWriteIsVisibleAtOnce) {
  Put("a", "1");
  EXPECT_EQ(store().Get("a"), "1");
  Put("a", "");
  EXPECT_EQ(store().Get("a"), "");
  sm::WriteBatch batch;
  batch.Delete("a");
  batch.Delete("never there");
  ASSERT_TRUE(store().Write(std::move(batch)));
  EXPECT_EQ(store().Get("a"), std::nullopt);
}

TEST_P(StateStoreContract, TheLastChangeOfAKeyInABatchWins) {
  sm::WriteBatch batch;
  batch.Put("a", "1");
  batch.Delete("a");
  batch.Put("a", "2");
  batch.Put("b", "1");
  batch.Delete("b");
  ASSERT_TRUE(store().Write(std::move(batch)));
  EXPECT_EQ(Show(store()), "a=2");
}

TEST_P(StateStoreContract, ScansAreOrderedByUnsignedBytesAndBoundedOnTheRightSides) {
  const std::vector<std::string> ordered = {
      std::string("\0", 1), "A", "a", "a\x01", "aa", "b", "\x7f", "\x80", "\xff", "\xff\xff"};
  for (auto key = ordered.rbegin(); key != ordered.rend(); ++key) Put(*key, "v");
  std::vector<std::string> found;
  for (auto rows = store().Scan("", ""); rows->Valid(); rows->Next()) found.emplace_back(rows->key());
  EXPECT_EQ(found, ordered);
  EXPECT_EQ(Show(store(), "a", "b"), "a=v a\x01=v aa=v");
  EXPECT_EQ(Show(store(), "aa", "aa"), "");
  EXPECT_EQ(Show(store(), "b", "a"), "");
  EXPECT_EQ(Show(store(), "\xff", ""), "\xff=v \xff\xff=v");
  EXPECT_EQ(Show(store(), "zzz", "\x7f"), "");
}

TEST_P(StateStoreContract, AnIteratorKeepsTheStateItStartedOn) {
  Put("a", "1");
  Put("b", "1");
  const auto rows = store().Scan("", "");
  Put("b", "2");
  Put("c", "2");
  rows->Next();
  ASSERT_TRUE(rows->Valid());
  EXPECT_EQ(rows->value(), "1");
  rows->Next();
  EXPECT_FALSE(rows->Valid());
}

TEST_P(StateStoreContract, LargeValuesComeBackWhole) {
  const std::string large(5 << 20U, 'z');
  Put("large", large);
  EXPECT_TRUE(Flush());
  Reopen();
  EXPECT_TRUE(store().Get("large") == large);
}

// --- Snapshots ---

TEST_P(StateStoreContract, ASnapshotDoesNotMove) {
  Put("a", "1");
  const auto snapshot = store().NewSnapshot();
  Put("a", "2");
  Put("b", "2");
  EXPECT_TRUE(Flush());
  EXPECT_EQ(snapshot->Get("a"), "1");
  EXPECT_EQ(snapshot->Get("b"), std::nullopt);
  EXPECT_EQ(Show(*snapshot), "a=1");
  EXPECT_EQ(Show(store()), "a=2 b=2");
}

// Rows of every size, far more than an implementation would read ahead; written again, halved and extended on the way.
TEST_P(StateStoreContract, ALongWalkOfASnapshotSeesItsRowsWhateverIsWrittenMeanwhile) {
  constexpr std::size_t kRows = 400;
  std::map<std::string, std::string> model;
  sm::WriteBatch batch;
  for (std::size_t i = 0; i < kRows; ++i) {
    batch.Put("k" + std::to_string(1000 + i), std::string(i * 37 % 2000, static_cast<char>('a' + i % 26)));
  }
  ApplyTo(model, batch);
  ASSERT_TRUE(store().Write(std::move(batch)));
  const auto snapshot = store().NewSnapshot();
  std::map<std::string, std::string> seen;
  std::size_t count = 0;
  for (auto rows = snapshot->Scan("k", "l"); rows->Valid(); rows->Next(), ++count) {
    seen.emplace(rows->key(), rows->value());
    sm::WriteBatch change;
    if (count % 2 == 0) change.Delete("k" + std::to_string(1000 + (count + 7) % kRows));
    change.Put("k" + std::to_string(1000 + (count + 8) % kRows), "new");
    change.Put("k" + std::to_string(1000 + count) + "x", "between");
    ASSERT_TRUE(store().Write(std::move(change)));
  }
  EXPECT_EQ(count, kRows);
  EXPECT_EQ(seen, model);
  EXPECT_EQ(Show(*snapshot, "k1100", "k1300"), Show(std::map(model.lower_bound("k1100"), model.lower_bound("k1300"))));
}

// As when a client reads a long list on a thread of its own. Small and large rows are kept in different ways.
TEST_P(StateStoreContract, ASnapshotDoesNotMoveWhileAScanOfItWaitsForTheDisk) {
  const std::string large(10'000, 'l');
  Put("a", "1");
  ASSERT_TRUE(Flush());
  Reopen();  // from here on "a" is on the disk alone
  Put("b", "1");
  Put("c", large);
  const auto snapshot = store().NewSnapshot();
  bool is_overwritten = false;
  world_->DuringNextScan([&] {
    ASSERT_TRUE(Flush());
    Put("b", "2");
    Put("c", "2");
    is_overwritten = true;
  });
  EXPECT_EQ(Show(*snapshot), "a=1 b=1 c=" + large);
  EXPECT_TRUE(is_overwritten);
  EXPECT_EQ(Show(*snapshot), "a=1 b=1 c=" + large);
  EXPECT_EQ(Show(store()), "a=1 b=2 c=2");
}

TEST_P(StateStoreContract, ASnapshotOutlivesTheReplacementOfTheWholeState) {
  Put("old", "1");
  const auto snapshot = store().NewSnapshot();
  ASSERT_TRUE(Install({{"new", "2"}}));
  EXPECT_EQ(Show(*snapshot), "old=1");
  EXPECT_EQ(Show(store()), "new=2");
  ASSERT_TRUE(Install({{"newer", "3"}}));
  EXPECT_TRUE(Flush());
  EXPECT_EQ(Show(*snapshot), "old=1");
  EXPECT_EQ(snapshot->Get("old"), "1");
}

// --- K2, K3, K4, K10: what a crash leaves ---

TEST_P(StateStoreContract, K2WhatWasFlushedSurvivesAPowerCut) {
  for (std::uint64_t seed = 1; seed <= 6; ++seed) {
    NewWorld(seed);
    Put("a", "1");
    Put("b", "1");
    EXPECT_TRUE(Flush());
    const std::string flushed = Show(store());
    CrashAndOpen();
    EXPECT_EQ(Show(store()), flushed);
    CrashAndOpen();
    EXPECT_EQ(Show(store()), flushed);
  }
}

TEST_P(StateStoreContract, K2AFlushCoversEveryWriteIssuedBeforeIt) {
  Put("a", "1");
  const auto first = StartFlush();
  Put("b", "1");
  const auto second = StartFlush();
  EXPECT_TRUE(Await(second));
  EXPECT_TRUE(first->has_value()) << "flushes are answered in order";
  CrashAndOpen();
  EXPECT_EQ(Show(store()), "a=1 b=1");
}

TEST_P(StateStoreContract, K3AndK10ACrashLeavesTheEffectOfAPrefixOfWholeBatches) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    NewWorld(seed);
    Prng prng(seed);
    std::map<std::string, std::string> model;
    std::vector<std::string> texts = {""};
    std::size_t durable = 0;
    for (std::uint64_t i = prng.Between(1, 30); i > 0; --i) {
      sm::WriteBatch batch = RandomBatch(prng, texts.size());
      ApplyTo(model, batch);
      texts.push_back(Show(model));
      ASSERT_TRUE(store().Write(std::move(batch)));
      if (!prng.Chance(150'000)) continue;
      const auto flush = StartFlush();
      if (!prng.Chance(500'000)) continue;
      ASSERT_TRUE(Await(flush));
      durable = texts.size() - 1;
    }
    CrashAndOpen();
    const std::string applied = store().Get("applied").value_or("0");
    EXPECT_GE(std::stoull(applied), durable);
    ASSERT_LT(std::stoull(applied), texts.size());
    EXPECT_EQ(Show(store()), texts[std::stoull(applied)]);
  }
}

TEST_P(StateStoreContract, ACleanRestartLosesNothingThatWasFlushed) {
  Put("a", "1");
  EXPECT_TRUE(Flush());
  Reopen();
  EXPECT_EQ(Show(store()), "a=1");
  Reopen();
  EXPECT_EQ(Show(store()), "a=1");
}

// --- K9: installing a snapshot ---

TEST_P(StateStoreContract, K9AnInstalledStateReplacesEverything) {
  Put("a", "1");
  Put("z", "1");
  ASSERT_TRUE(Install({{"m", "2"}, {"b", "2"}}));
  EXPECT_EQ(Show(store()), "b=2 m=2");
  EXPECT_EQ(store().Get("a"), std::nullopt);
  Put("c", "3");
  EXPECT_EQ(Show(store()), "b=2 c=3 m=2");
  EXPECT_TRUE(Flush());
  CrashAndOpen();
  EXPECT_EQ(Show(store()), "b=2 c=3 m=2");
}

TEST_P(StateStoreContract, K9AnInstalledStateIsDurableWhenItIsReported) {
  for (std::uint64_t seed = 1; seed <= 6; ++seed) {
    NewWorld(seed);
    Put("a", "1");
    ASSERT_TRUE(Install({{"b", "2"}}));
    CrashAndOpen();
    EXPECT_EQ(Show(store()), "b=2");
  }
}

TEST_P(StateStoreContract, K9RowsArriveInManyPiecesAndInAnyOrder) {
  std::map<std::string, std::string> expected;
  {
    const auto installer = store().NewInstaller();
    for (int piece = 0; piece < 20; ++piece) {
      std::vector<sm::Row> rows;
      for (int i = 0; i < 50; ++i) rows.emplace_back(std::to_string(7919 * (50 * piece + i) % 1000), std::to_string(i));
      for (const auto& [key, value] : rows) expected[key] = value;
      installer->Add(std::move(rows));
    }
    EXPECT_EQ(expected.size(), 1000U);
    ASSERT_TRUE(Await(StartCommit(*installer)));
  }
  CrashAndOpen();
  EXPECT_EQ(Show(store()), Show(expected));
}

TEST_P(StateStoreContract, K9BeforeCommitThePresentStateIsReadableAndWritable) {
  Put("a", "1");
  const auto installer = store().NewInstaller();
  installer->Add({{"b", "2"}});
  EXPECT_EQ(Show(store()), "a=1");
  Put("a", "3");
  EXPECT_EQ(Show(store()), "a=3");
  EXPECT_EQ(Show(*store().NewSnapshot()), "a=3");
  ASSERT_TRUE(Await(StartCommit(*installer)));
  EXPECT_EQ(Show(store()), "b=2");
}

TEST_P(StateStoreContract, K9ADroppedInstallerLeavesNothingBehind) {
  Put("a", "1");
  {
    const auto installer = store().NewInstaller();
    installer->Add({{"b", "2"}, {"a", "2"}});
  }
  EXPECT_EQ(Show(store()), "a=1");
  ASSERT_TRUE(Install({{"c", "3"}}));
  EXPECT_EQ(Show(store()), "c=3");
  Reopen();
  EXPECT_EQ(Show(store()), "c=3");
}

TEST_P(StateStoreContract, K9AnInterruptedInstallIsAllOrNothing) {
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    NewWorld(seed);
    Put("a", "1");
    ASSERT_TRUE(Flush());
    {
      const auto installer = store().NewInstaller();
      for (int i = 0; i < 20; ++i) installer->Add({{"n" + std::to_string(i), "2"}});
      // Half of the runs die before the commit, half of them while it runs; a third when the rows are on disk.
      if (seed % 2 == 0) StartCommit(*installer);
      if (seed % 3 == 0) {
        ASSERT_TRUE(Flush());
      }
    }
    CrashAndOpen();
    const std::string found = Show(store());
    const bool whole = std::count(found.begin(), found.end(), 'n') == 20 && store().Get("a") == std::nullopt;
    EXPECT_TRUE(found == "a=1" || (seed % 2 == 0 && whole)) << found;
    // What is left of it must not leak into the next one.
    ASSERT_TRUE(Install({{"x", "3"}}));
    EXPECT_EQ(Show(store()), "x=3");
  }
}

TEST_P(StateStoreContract, K15FlushesAndInstallsAreAnsweredInTheOrderOfIssue) {
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    NewWorld(seed);
    std::string order;
    Put("a", "1");
    const auto installer = store().NewInstaller();
    for (std::uint64_t i = 0; i < 20; ++i) installer->Add({{Numbered("n", i), "2"}});
    store().Flush([&order](bool) { order += "before "; });
    installer->Commit([&order](bool) { order += "install "; });
    ASSERT_TRUE(Flush());
    EXPECT_EQ(order, "before install ");
  }
}

TEST_P(StateStoreContract, K9AnEmptyStateCanBeInstalled) {
  Put("a", "1");
  ASSERT_TRUE(Install({}));
  EXPECT_EQ(Show(store()), "");
  CrashAndOpen();
  EXPECT_EQ(Show(store()), "");
}

// --- K6: after an error nothing is acknowledged any more ---

TEST_P(StateStoreContract, K6AfterAFailedFlushNothingIsAcknowledged) {
  Put("a", "1");
  ASSERT_TRUE(Flush());
  world_->FailNextSync();
  Put("b", "1");
  EXPECT_FALSE(Flush());
  EXPECT_FALSE(store().Write(Putting("c", "1")));
  EXPECT_FALSE(Flush());
  CrashAndOpen();
  EXPECT_EQ(store().Get("a"), "1");
  EXPECT_EQ(store().Get("c"), std::nullopt);
  EXPECT_TRUE(store().Write(Putting("c", "1")));
  EXPECT_TRUE(Flush());
}

TEST_P(StateStoreContract, K6AFailedInstallIsReportedAndLeavesOneOfTheTwoStates) {
  Put("a", "1");
  ASSERT_TRUE(Flush());
  world_->FailNextSync();
  EXPECT_FALSE(Install({{"b", "2"}}));
  EXPECT_FALSE(store().Write(Putting("c", "1")));
  CrashAndOpen();
  EXPECT_TRUE(Show(store()) == "a=1" || Show(store()) == "b=2") << Show(store());
}

// --- K13: recovery is repeatable ---

TEST_P(StateStoreContract, K13OpeningAgainAndAgainGivesTheSameState) {
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    NewWorld(seed);
    Prng prng(seed);
    for (std::uint64_t i = 1; i <= 10; ++i) {
      ASSERT_TRUE(store().Write(RandomBatch(prng, i)));
      if (i == 5) StartFlush();
    }
    CrashAndOpen();
    const std::string first = Show(store());
    CrashAndOpen();
    EXPECT_EQ(Show(store()), first);
    Reopen();
    EXPECT_EQ(Show(store()), first);
  }
}

// --- Any history ---

TEST_P(StateStoreContract, AnyHistoryEqualsTheModel) {
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    NewWorld(seed);
    Prng prng(seed);
    std::map<std::string, std::string> model;
    std::vector<std::pair<std::shared_ptr<const sm::Snapshot>, std::string>> snapshots;
    for (std::uint64_t step = 1; step <= 60; ++step) {
      const std::uint64_t choice = prng.Below(20);
      if (choice == 0) {
        model.clear();
        for (std::uint64_t i = prng.Below(9); i > 0; --i) model["k" + std::to_string(prng.Below(12))] = "installed";
        ASSERT_TRUE(Install({model.begin(), model.end()}));
      } else if (choice == 1) {
        snapshots.emplace_back(store().NewSnapshot(), Show(model));
      } else if (choice == 2) {
        snapshots.clear();
        ASSERT_TRUE(Flush());
        Reopen();
      } else {
        const sm::WriteBatch batch = RandomBatch(prng, step);
        ApplyTo(model, batch);
        ASSERT_TRUE(store().Write(batch));
      }
      ASSERT_EQ(Show(store()), Show(model)) << "step " << step;
      for (const auto& [snapshot, text] : snapshots) ASSERT_EQ(Show(*snapshot), text) << "step " << step;
    }
  }
}

}  // namespace metasrv::test
