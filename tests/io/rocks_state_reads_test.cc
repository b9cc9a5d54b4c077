// Tests how much StateStore reads from the disk to answer a scan or a get.

#include <gtest/gtest.h>
#include <rocksdb/file_system.h>
#include <rocksdb/perf_context.h>
#include <rocksdb/perf_level.h>
#include <sys/resource.h>

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "common/prng.h"
#include "io/real/posix/posix_file_system.h"
#include "io/real/rocks/read_limit.h"
#include "io/real/rocks/rocks_engine.h"
#include "tests/io/state_world.h"
#include "tests/support/lying_fs.h"
#include "tests/support/pump_loop.h"
#include "tests/support/temp_dir.h"

namespace metasrv::test {
namespace {

constexpr std::size_t kLargeBytes = std::size_t{1} << 20U;
const std::string kSmallValue(30, 's');

// Returns 1 MiB of random bytes, which do not compress.
std::string LargeValue() {
  Prng prng(1);
  std::string value;
  while (value.size() < kLargeBytes) value.push_back(static_cast<char>(prng.Next()));
  return value;
}

class ScanOfFiles : public testing::Test {
 protected:
  ScanOfFiles() {
    Open();
    sm::WriteBatch batch;
    batch.Put("e1", kSmallValue);
    batch.Put("k1", LargeValue());
    batch.Put("n1", kSmallValue);
    EXPECT_TRUE(store_->Write(std::move(batch)));
    store_.reset();
    loop_.Clear();
    // After the store is reopened, no row is in memory.
    Open();
  }

  void Open() {
    io::RocksStateOptions options;
    options.directory = dir_ / "state";
    auto opened = io::OpenRocksState(options, loop_);
    ASSERT_TRUE(opened.has_value());
    store_ = *std::move(opened);
  }

  // Scans the range, checks that it holds `expected`, and returns how many block bytes the scan read from the disk.
  std::uint64_t BytesReadBy(std::string_view lower, std::string_view upper, const std::string& expected) {
    rocksdb::SetPerfLevel(rocksdb::PerfLevel::kEnableCount);
    rocksdb::get_perf_context()->Reset();
    EXPECT_EQ(Show(*store_, lower, upper), expected);
    rocksdb::SetPerfLevel(rocksdb::PerfLevel::kDisable);
    return rocksdb::get_perf_context()->block_read_byte;
  }

 private:
  TempDir dir_;
  PumpLoop loop_;
  std::unique_ptr<stores::StateStore> store_;
};

TEST_F(ScanOfFiles, DoesNotReadALargeRowAfterItsEnd) {
  EXPECT_LT(BytesReadBy("e", "f", "e1=" + kSmallValue), kLargeBytes);
}

TEST_F(ScanOfFiles, DoesNotReadALargeRowBeforeItsBeginning) {
  EXPECT_LT(BytesReadBy("n", "o", "n1=" + kSmallValue), kLargeBytes);
}

TEST_F(ScanOfFiles, DoesNotReadALargeNeighbourWhenThereIsNothingToFind) {
  EXPECT_LT(BytesReadBy("k0", "k1", ""), kLargeBytes);
  EXPECT_LT(BytesReadBy("k2", "k3", ""), kLargeBytes);
}

// Long keys give the only SST file an index of several megabytes, as 200,000 ordinary records would.
TEST(GetFromFiles, ReadsALargeIndexOnce) {
  const TempDir dir;
  PumpLoop loop;
  const io::RocksStateOptions options{.directory = dir / "state"};
  const auto key = [](int number) { return std::to_string(number) + std::string(2000, 'k'); };
  sm::WriteBatch batch;
  for (int i = 0; i < 2000; ++i) batch.Put(key(i), kSmallValue);
  ASSERT_TRUE(io::OpenRocksState(options, loop).value()->Write(std::move(batch)));
  loop.Clear();
  const auto store = io::OpenRocksState(options, loop).value();
  rocksdb::SetPerfLevel(rocksdb::PerfLevel::kEnableCount);
  rocksdb::get_perf_context()->Reset();
  for (int i = 0; i < 100; ++i) EXPECT_EQ(store->Get(key(i)), kSmallValue);
  rocksdb::SetPerfLevel(rocksdb::PerfLevel::kDisable);
  EXPECT_LE(rocksdb::get_perf_context()->index_block_read_count, 1U);
}

TEST(GetFromFiles, ReadsLittleOfIndexesThatOutgrowTheCache) {
  const TempDir dir;
  PumpLoop loop;
  const io::RocksStateOptions options{
      .directory = dir / "state", .block_cache_bytes = 256 << 10, .table_bytes = 1 << 20};
  const auto key = [](std::uint64_t number) { return Numbered("k", number) + std::string(100, 'k'); };
  const std::string value(3000, 'v');  // large enough that each row has its own block
  auto store = io::OpenRocksState(options, loop).value();
  for (std::uint64_t i = 0; i < 20'000; ++i) {
    ASSERT_TRUE(store->Write(Putting(key(i), value)));
    loop.RunUntil([&store] { return !store->IsBacklogged(); });
  }
  store.reset();
  loop.Clear();
  store = io::OpenRocksState(options, loop).value();
  rocksdb::SetPerfLevel(rocksdb::PerfLevel::kEnableCount);
  rocksdb::get_perf_context()->Reset();
  Prng prng(1);
  for (int i = 0; i < 1000; ++i) ASSERT_EQ(store->Get(key(prng.Between(10'000, 19'999))), value);
  rocksdb::SetPerfLevel(rocksdb::PerfLevel::kDisable);
  EXPECT_LT(rocksdb::get_perf_context()->block_read_byte / 1000, 32U << 10U);
}

// Returns how many bytes this thread has read from the block device.
std::uint64_t DiskBytes() {
  constexpr std::uint64_t kSectorBytes = 512;
  rusage usage{};
  EXPECT_EQ(getrusage(RUSAGE_THREAD, &usage), 0);
  return static_cast<std::uint64_t>(usage.ru_inblock) * kSectorBytes;
}

TEST(Readahead, BeginsOnlyWhenABlockOfItsRangeIsMissingFromTheBlockCache) {
  constexpr std::size_t kRangeBytes = kLargeBytes / 8;
  const TempDir dir;
  const std::string path = dir / "table";
  const auto env = io::NewReadLimitEnv(*rocksdb::Env::Default());
  ASSERT_TRUE(rocksdb::WriteStringToFile(env.get(), LargeValue(), path, /*should_sync=*/true).ok());
  ASSERT_TRUE(io::PosixFileSystem().Open(path, {}).value()->DropCache());
  std::unique_ptr<rocksdb::FSRandomAccessFile> file;
  ASSERT_TRUE(env->GetFileSystem()->NewRandomAccessFile(path, {}, &file, nullptr).ok());
  file->Hint(rocksdb::FSRandomAccessFile::kRandom);
  const auto read_at = [&file](std::uint64_t offset) {
    char byte = 0;
    rocksdb::Slice result;
    EXPECT_TRUE(file->Read(offset, 1, {}, &result, &byte, nullptr).ok());
  };
  const std::uint64_t before = DiskBytes();
  ASSERT_TRUE(file->Prefetch(0, kRangeBytes, {}, nullptr).ok());
  read_at(kLargeBytes - 1);
  const bool has_disk = DiskBytes() > before;  // false on tmpfs
  EXPECT_LT(DiskBytes() - before, kRangeBytes);
  read_at(1);
  EXPECT_EQ(DiskBytes() - before > kRangeBytes, has_disk);
}

class NonBlockingReads : public testing::Test {
 protected:
  NonBlockingReads() { Reopen(); }

  // Reopens the store, which empties its row tables and its block cache.
  void Reopen(rocksdb::Env* env = nullptr) {
    store_.reset();
    loop_.Clear();
    store_ = io::OpenRocksState({.directory = dir_ / "state", .env = env}, loop_).value();
  }
  void Change(const std::string& prefix, std::uint64_t count, const std::optional<std::string>& value) {
    sm::WriteBatch batch;
    for (std::uint64_t i = 0; i < count; ++i) batch.changes.push_back({Numbered(prefix, i), value});
    ASSERT_TRUE(store_->Write(std::move(batch)));
  }
  // Returns the number of rows that TryScan yields, followed by ", blocked" if it stopped early.
  std::string TryCount(std::string_view lower, std::string_view upper) {
    const auto rows = store_->TryScan(lower, upper);
    int count = 0;
    for (; rows->Valid(); rows->Next()) ++count;
    return std::to_string(count) + (rows->blocked() ? ", blocked" : "");
  }

  TempDir dir_;
  std::shared_ptr<LyingFs> disk_ = std::make_shared<LyingFs>(dir_ / "graveyard");
  std::unique_ptr<rocksdb::Env> uncached_env_ = NewEnvOver(disk_);  // a file system without a page cache
  PumpLoop loop_;
  std::unique_ptr<stores::StateStore> store_;
};

TEST_F(NonBlockingReads, NeverWaitForTheDiskAndAreServedOnceTheRowsAreCached) {
  Change("k", 1000, kSmallValue);
  Reopen(uncached_env_.get());
  bool was_read = false;
  disk_->AtNextRead([&was_read] { was_read = true; });
  EXPECT_FALSE(store_->TryGet(Numbered("k", 500)).has_value());
  EXPECT_EQ(TryCount("k", "l"), "0, blocked");
  EXPECT_FALSE(was_read);
  EXPECT_EQ(store_->Get(Numbered("k", 0)), kSmallValue);
  EXPECT_TRUE(was_read);
  EXPECT_EQ(store_->TryGet(Numbered("k", 0)).value(), kSmallValue);
  const std::string first_block = TryCount("k", "l");
  EXPECT_TRUE(first_block.ends_with(", blocked") && !first_block.starts_with("0")) << first_block;
  EXPECT_FALSE(Show(*store_).empty());
  EXPECT_EQ(TryCount("k", "l"), "1000");
}

TEST_F(NonBlockingReads, DoNotTakeAHugeRowFromThePageCache) {
  Change("k", 1, LargeValue() + kSmallValue);
  Reopen();
  EXPECT_FALSE(store_->TryGet(Numbered("k", 0)).has_value());
  EXPECT_EQ(TryCount("k", "l"), "0, blocked");
}

TEST_F(NonBlockingReads, StopAtALongRunOfTombstonesInATableOrInAFile) {
  Change("a", 3, kSmallValue);
  Change("k", 5000, std::nullopt);
  Change("z", 3, kSmallValue);
  EXPECT_EQ(TryCount("", ""), "3, blocked");
  Reopen();
  EXPECT_EQ(Show(*store_, "b", "z2"), Show(*store_, "z", ""));
  EXPECT_EQ(Show(*store_, "a", "b").size(), Show(*store_, "z", "").size());
  EXPECT_EQ(TryCount("", ""), "3, blocked");
  EXPECT_EQ(TryCount(Numbered("k", 4900), ""), "3");
}

TEST_F(NonBlockingReads, AnEmptyRangeThatSlidesForwardNeedsNoSeek) {
  ASSERT_TRUE(store_->Write(Putting(Numbered("e", 1000), "due")));
  Reopen();
  EXPECT_EQ(store_->Get(Numbered("e", 1000)), "due");
  const auto slice = [this](std::uint64_t at) { return TryCount(Numbered("e", at), Numbered("e", at + 1)); };
  EXPECT_EQ(slice(0), "0");
  EXPECT_EQ(slice(1), "0");
  rocksdb::SetPerfLevel(rocksdb::PerfLevel::kEnableCount);
  rocksdb::get_perf_context()->Reset();
  for (std::uint64_t at = 2; at < 1000; ++at) ASSERT_EQ(slice(at), "0");
  EXPECT_EQ(rocksdb::get_perf_context()->seek_child_seek_count, 0U);
  EXPECT_EQ(slice(1000), "1");
  rocksdb::SetPerfLevel(rocksdb::PerfLevel::kDisable);
}

}  // namespace
}  // namespace metasrv::test
