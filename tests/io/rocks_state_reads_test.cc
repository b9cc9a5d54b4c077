// What RocksStateStore reads from the disk to answer a scan or a get.

#include <gtest/gtest.h>
#include <rocksdb/perf_context.h>
#include <rocksdb/perf_level.h>

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "common/prng.h"
#include "io/real/rocks_state_store.h"
#include "tests/io/state_world.h"
#include "tests/support/pump_loop.h"
#include "tests/support/temp_dir.h"

namespace metasrv::test {
namespace {

constexpr std::size_t kLargeBytes = std::size_t{1} << 20U;
const std::string kSmallValue(30, 's');

// Bytes that can not be compressed.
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
    // Now nothing is in memory.
    Open();
  }

  void Open() {
    io::RocksStateOptions options;
    options.directory = dir_ / "state";
    auto opened = io::RocksStateStore::Open(options, loop_);
    ASSERT_TRUE(opened.has_value());
    store_ = *std::move(opened);
  }

  // Bytes of blocks that come from the disk for it.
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
  std::unique_ptr<io::RocksStateStore> store_;
};

TEST_F(ScanOfFiles, DoesNotReadALargeRowBehindItsEnd) {
  EXPECT_LT(BytesReadBy("e", "f", "e1=" + kSmallValue), kLargeBytes);
}

TEST_F(ScanOfFiles, DoesNotReadALargeRowBeforeItsBeginning) {
  EXPECT_LT(BytesReadBy("n", "o", "n1=" + kSmallValue), kLargeBytes);
}

TEST_F(ScanOfFiles, DoesNotReadALargeNeighbourWhenThereIsNothingToFind) {
  EXPECT_LT(BytesReadBy("k0", "k1", ""), kLargeBytes);
  EXPECT_LT(BytesReadBy("k2", "k3", ""), kLargeBytes);
}

// The index of its one file has megabytes, as that of 200,000 ordinary records.
TEST(GetFromFiles, ReadsALargeIndexOnce) {
  const TempDir dir;
  PumpLoop loop;
  const io::RocksStateOptions options{.directory = dir / "state"};
  const auto key = [](int number) { return std::to_string(number) + std::string(2000, 'k'); };
  sm::WriteBatch batch;
  for (int i = 0; i < 2000; ++i) batch.Put(key(i), kSmallValue);
  ASSERT_TRUE(io::RocksStateStore::Open(options, loop).value()->Write(std::move(batch)));
  loop.Clear();
  const auto store = io::RocksStateStore::Open(options, loop).value();
  rocksdb::SetPerfLevel(rocksdb::PerfLevel::kEnableCount);
  rocksdb::get_perf_context()->Reset();
  for (int i = 0; i < 100; ++i) EXPECT_EQ(store->Get(key(i)), kSmallValue);
  rocksdb::SetPerfLevel(rocksdb::PerfLevel::kDisable);
  EXPECT_LE(rocksdb::get_perf_context()->index_block_read_count, 1U);
}

}  // namespace
}  // namespace metasrv::test
