// Tests how much disk space and memory StateStore uses, and when it reclaims them.

#include <gtest/gtest.h>
#include <malloc.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "io/real/rocks/rocks_engine.h"
#include "tests/io/small_bulk_table.h"
#include "tests/io/state_world.h"
#include "tests/support/lying_fs.h"
#include "tests/support/pump_loop.h"
#include "tests/support/temp_dir.h"

namespace metasrv::test {
namespace {

constexpr std::uint64_t kKiB = 1024;
constexpr std::uint64_t kMiB = kKiB * kKiB;
constexpr std::chrono::milliseconds kOften(10);  // a reclaim interval
constexpr std::chrono::hours kNever(24);         // a reclaim interval that no test reaches

class StateSpace : public testing::Test {
 protected:
  StateSpace() { Reopen(kOften); }

  void Reopen(std::chrono::milliseconds reclaim_interval, std::size_t table_bytes = 256 * kKiB) {
    store_.reset();
    loop_.Clear();
    const io::RocksStateOptions options{.directory = dir_ / "state",
                                        .block_cache_bytes = kMiB,
                                        .table_bytes = table_bytes,
                                        .env = env_.get(),
                                        .reclaim_interval = reclaim_interval};
    store_ = io::OpenRocksState(options, loop_).value();
  }

  // Returns random bytes, which do not compress.
  std::string RandomValue(std::size_t bytes) {
    std::string value;
    while (value.size() < bytes) value.push_back(static_cast<char>(prng_.Next()));
    return value;
  }
  void Put(const std::string& prefix, std::uint64_t count, std::size_t bytes, std::uint64_t stride = 1) {
    for (std::uint64_t i = 0; i < count; i += stride) {
      ASSERT_TRUE(store_->Write(Putting(Numbered(prefix, i), RandomValue(bytes))));
      if (store_->IsBacklogged()) Flush();
    }
  }
  void Delete(const std::string& prefix, std::uint64_t count, std::uint64_t stride = 1) {
    sm::WriteBatch batch;
    for (std::uint64_t i = 0; i < count; i += stride) batch.Delete(Numbered(prefix, i));
    ASSERT_TRUE(store_->Write(std::move(batch)));
  }
  void Flush() {
    Await([this](auto done) { store_->Flush(std::move(done)); });
  }
  template <class Start>
  void Await(Start start) {
    std::optional<bool> answer;
    start([&answer](bool ok) { answer = ok; });
    loop_.RunUntil([&answer] { return answer.has_value(); });
    ASSERT_TRUE(*answer);
  }

  // Runs the loop until `holds()` is true. The long deadline only serves to end a test that has failed.
  [[nodiscard]] bool Eventually(const std::function<bool()>& holds) {
    const Instant deadline = loop_.clock().Now() + Duration::Seconds(300);
    while (!holds()) {
      if (loop_.clock().Now() > deadline) return false;
      bool is_time = false;
      loop_.RunAt(loop_.clock().Now() + Duration::Millis(5), [&is_time] { is_time = true; });
      loop_.RunUntil([&is_time] { return is_time; });
    }
    return true;
  }
  [[nodiscard]] std::uint64_t BytesOfFiles(const std::string& name_part = ".sst") const {
    std::uint64_t bytes = 0;
    for (const auto& file : std::filesystem::directory_iterator(dir_ / "state")) {
      std::error_code gone;
      const std::uint64_t size = file.file_size(gone);
      if (!gone && file.path().filename().string().contains(name_part)) bytes += size;
    }
    return bytes;
  }
  [[nodiscard]] bool ShrinksTo(std::uint64_t bytes) {
    return Eventually([this, bytes] { return BytesOfFiles() <= bytes; });
  }

  TempDir dir_;
  Prng prng_{1};
  std::shared_ptr<LyingFs> disk_ = std::make_shared<LyingFs>(dir_ / "graveyard");
  std::unique_ptr<rocksdb::Env> env_ = NewEnvOver(disk_);
  PumpLoop loop_;
  std::unique_ptr<stores::StateStore> store_;
};

TEST_F(StateSpace, IsReclaimedAfterDeletionsThatNoWriteOrFlushFollows) {
  Put("k", 4000, 1000);
  Flush();
  Delete("k", 4000, 2);
  EXPECT_TRUE(ShrinksTo(2500 * kKiB)) << BytesOfFiles();
  Delete("k", 4000);
  EXPECT_TRUE(ShrinksTo(64 * kKiB)) << BytesOfFiles();
}

TEST_F(StateSpace, IsReclaimedAfterOverwrites) {
  for (int round = 0; round < 4; ++round) Put("k", 2000, 1000);
  Flush();
  EXPECT_TRUE(ShrinksTo(2500 * kKiB)) << BytesOfFiles();
}

TEST_F(StateSpace, OfAFewOverwritesIsReclaimedOnlyWhenTheWritesPause) {
  const auto engine =
      io::OpenRocksEngine({.directory = dir_ / "engine", .table_bytes = 4 * kMiB, .reclaim_interval = kOften}).value();
  std::unique_ptr<const stores::FrozenRows> snapshot;
  const auto write = [&](std::uint64_t count) {
    const auto files = engine->NewFiles(stores::FileUse::kChanges);
    for (std::uint64_t i = 0; i < count; ++i) files->Add(1, Numbered("k", i), RandomValue(1000));
    files->Ingest();
    snapshot = engine->Freeze(1);
  };
  write(1000);
  std::vector<std::uint64_t> rows_by_round;
  std::promise<void> done;
  const auto before_round = [&](bool, bool) {
    if (rows_by_round.size() == 4) return;
    rows_by_round.push_back(engine->FileStats().rows);
    if (rows_by_round.size() <= 2) write(200);
    if (rows_by_round.size() == 4) done.set_value();
  };
  const auto compaction = engine->StartCompaction(
      1, {.before_round = before_round, .on_failure = [](const io::Error& error) { FAIL() << error.detail; }});
  done.get_future().wait();
  EXPECT_EQ(rows_by_round, (std::vector<std::uint64_t>{1000, 1200, 1400, 1000}));
}

TEST_F(StateSpace, IsReclaimedWhenAFewLargeRowsAmongManySmallOnesAreDeletedOrShrink) {
  Put("k", 20'000, 10);
  Put("k", 20'000, 200 * kKiB, 500);
  Flush();
  Delete("k", 20'000, 1000);
  EXPECT_TRUE(ShrinksTo(5 * kMiB)) << BytesOfFiles();
  Put("k", 20'000, 10, 500);
  EXPECT_TRUE(ShrinksTo(kMiB)) << BytesOfFiles();
}

TEST_F(StateSpace, IsReclaimedAfterARestart) {
  Put("k", 4000, 1000);
  Reopen(kNever);
  ASSERT_GT(BytesOfFiles(), 3 * kMiB);
  Delete("k", 4000);
  Reopen(kOften);
  EXPECT_TRUE(ShrinksTo(64 * kKiB)) << BytesOfFiles();
}

TEST_F(StateSpace, IsReclaimedWhenTheSnapshotThatKeptTheRowsEnds) {
  Put("k", 4000, 1000);
  auto snapshot = store_->NewSnapshot();
  const std::string rows = Show(*snapshot);
  Delete("k", 4000);
  // These writes cause enough flushes that compactions merge the tombstones with the deleted rows.
  for (int round = 0; round < 4; ++round) Put("k2", 2000, 1000);
  Delete("k2", 2000);
  Flush();
  EXPECT_TRUE(Show(*snapshot) == rows);
  snapshot.reset();
  EXPECT_TRUE(ShrinksTo(64 * kKiB)) << BytesOfFiles();
}

TEST_F(StateSpace, IsReclaimedAfterABulkWriteOfManyPartsOnAnAlmostFullDisk) {
  Put("k", 4000, 1000);
  disk_->SetFreeSpace(33 * kMiB);
  const SmallBulkTable small_table;
  const auto bulk = store_->NewBulkWrite();
  for (std::uint64_t first = 0; first < 75; ++first) {
    sm::WriteBatch part;
    for (std::uint64_t i = first; i < 4000; i += 100) part.Delete(Numbered("k", i));
    bulk->Add(std::move(part));
  }
  Await([&bulk](auto done) { bulk->Commit(std::move(done)); });
  EXPECT_TRUE(ShrinksTo(1200 * kKiB)) << BytesOfFiles();
  EXPECT_TRUE(store_->Get(Numbered("k", 3999)).has_value());
}

TEST_F(StateSpace, IsReclaimedAfterAnInstall) {
  Put("k", 4000, 1000);
  {
    const auto installer = store_->NewInstaller();
    installer->Add({{"a", "1"}});
    Await([&installer](auto done) { installer->Commit(std::move(done)); });
  }
  EXPECT_TRUE(ShrinksTo(64 * kKiB)) << BytesOfFiles();
  EXPECT_EQ(Show(*store_), "a=1");
}

TEST_F(StateSpace, AnInstallCompressesAgainSoonAfterRowsThatDidNotCompress) {
  Reopen(kNever);
  const auto installer = store_->NewInstaller();
  std::uint64_t number = 0;
  const auto add_file = [&](std::uint64_t mebibytes, bool is_noise) {
    std::vector<sm::Row> rows;
    for (std::uint64_t i = 0; i < mebibytes * kKiB; ++i) {
      std::string value(kKiB, 'v');
      if (is_noise) std::ranges::generate(value, [this] { return static_cast<char>(prng_.Next()); });
      rows.emplace_back(Numbered("k", number++), std::move(value));
    }
    installer->Add(std::move(rows), "mark");
    Await([&installer](auto done) { installer->Flush(std::move(done)); });
  };
  for (int i = 0; i < 4; ++i) add_file(1, /*is_noise=*/true);
  add_file(16, /*is_noise=*/false);
  EXPECT_LT(BytesOfFiles(), 6 * kMiB);
}

TEST_F(StateSpace, TheFilesOfADroppedBulkWriteAreDeleted) {
  const SmallBulkTable small_table;
  auto bulk = store_->NewBulkWrite();
  bulk->Add(Putting("a", "1"));
  EXPECT_EQ(BytesOfFiles("rows.new"), 0U) << "what fits into memory needs no file";
  bulk->Add(Putting("b", "1"));
  EXPECT_GT(BytesOfFiles("rows.new"), 0U);
  bulk.reset();
  EXPECT_TRUE(Eventually([this] { return BytesOfFiles("rows.new") == 0; }));
}

// The tombstones hide too few bytes to trigger a compaction for space, so the scan must trigger one.
TEST_F(StateSpace, AScanOfAnEmptiedRangeSoonSkipsNoTombstones) {
  Reopen(kOften, 32 * kMiB);
  Put("k", 3000, 1);
  Put("k2", 30'000, 100);
  Flush();
  Delete("k", 3000);
  EXPECT_TRUE(
      Eventually([this] { return Show(*store_, "k", "k2").empty() && !store_->TryScan("k", "k2")->blocked(); }));
}

// The test's file system has no page cache, so only the block cache serves a non-blocking read.
TEST_F(StateSpace, AMultiGetFillsTheBlockCache) {
  Put("k", 200, 1000);
  Reopen(kNever);
  std::vector<std::string> keys;
  for (std::uint64_t i = 0; i < 200; i += 2) keys.push_back(Numbered("k", i));
  const auto misses_after_read = [&] {
    store_->GetMany(std::vector<std::string_view>(keys.begin(), keys.end()), [](auto...) { return true; });
    return store_->FileStats().cache_misses;
  };
  const std::uint64_t misses = misses_after_read();
  EXPECT_GT(misses, 0U);
  EXPECT_EQ(misses_after_read(), misses);
}

TEST_F(StateSpace, WritesAreBackloggedUntilTheirFlushCompletesOnTheLoop) {
  for (std::uint64_t i = 0; i < 300; ++i) ASSERT_TRUE(store_->Write(Putting(Numbered("k", i), std::string(1000, 'v'))));
  EXPECT_TRUE(store_->IsBacklogged());
  Flush();
  EXPECT_FALSE(store_->IsBacklogged());
}

TEST_F(StateSpace, AWriteNeverWaitsForADiskThatHangs) {
  Reopen(kNever, 16 * kKiB);
  std::promise<void> thaw;
  // A flush reads its SST file when it ingests it, so this hook blocks the flush.
  disk_->AtNextRead([thawed = thaw.get_future().share()] { thawed.wait(); });
  for (std::uint64_t i = 0; i < 100; ++i) EXPECT_TRUE(store_->Write(Putting(Numbered("k", i), std::string(kKiB, 'v'))));
  EXPECT_TRUE(store_->IsBacklogged());
  thaw.set_value();
  Flush();
}

TEST_F(StateSpace, AnyNumberOfIdleSnapshotsKeepsNoRowTables) {
  const auto allocated = [] {
    const struct mallinfo2 heap = mallinfo2();
    return heap.uordblks + heap.hblkhd;
  };
  Reopen(kNever, kMiB);
  const std::size_t before = allocated();
  std::vector<std::shared_ptr<const sm::Snapshot>> snapshots;
  for (std::uint64_t i = 0; i < 4000; ++i) {
    ASSERT_TRUE(store_->Write(Putting(Numbered("k", i), std::string(10 * kKiB, 'v'))));
    snapshots.push_back(store_->NewSnapshot());
    if (store_->IsBacklogged()) Flush();
  }
  Flush();
  EXPECT_TRUE(Eventually([&] { return allocated() < before + 12 * kMiB; })) << allocated() - before;
  for (std::uint64_t i = 0; i < snapshots.size(); ++i) {
    ASSERT_TRUE(snapshots[i]->Get(Numbered("k", i)).has_value());
    ASSERT_FALSE(snapshots[i]->Get(Numbered("k", i + 1)).has_value());
  }
}

}  // namespace
}  // namespace metasrv::test
