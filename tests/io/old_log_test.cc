// Raft logs that were stored as a RocksDB. What is behind the last record of their write-ahead log: space that was
// reserved, a record that the power cut short, or corruption. And how they are converted.

#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <vector>

#include "io/real/posix/posix_file_system.h"
#include "io/real/posix/thread_workers.h"
#include "io/real/rocks/legacy/log_conversion.h"
#include "io/real/rocks/legacy/old_log.h"
#include "io/real/rocks/legacy/old_log_tail.h"
#include "io/real/rocks/legacy/raft_log.h"
#include "stores/log/log_directory.h"
#include "tests/io/log_world.h"
#include "tests/support/faulty_files.h"
#include "tests/support/old_log_writer.h"
#include "tests/support/pump_loop.h"
#include "tests/support/temp_dir.h"

namespace metasrv::test {
namespace {
namespace fs = std::filesystem;

constexpr std::uint64_t kSector = 512;

// Copies of an old log as a power cut would leave it, with changes.
class WalTail : public testing::Test {
 protected:
  // Writes one batch with one entry and notes where its record ends.
  void WriteEntry(std::size_t bytes) {
    log_.Write(Appending({TextEntry(1, ends_.size() - 1, std::string(bytes, 'x'))}));
    ends_.push_back(fs::file_size(log_.wal()));
  }

  // The write-ahead log as it is, and the space that was reserved behind it.
  [[nodiscard]] std::string Wal() const {
    std::ifstream file(log_.wal(), std::ios::binary);
    return std::string(std::istreambuf_iterator<char>(file), {}) + std::string(std::size_t{300} << 10U, '\0');
  }

  // The number of records that are left of `wal`, or what was said.
  std::string Left(const std::string& wal) {
    const fs::path path = dir_ / "copy/000007.log";
    fs::create_directories(path.parent_path());
    std::ofstream(path, std::ios::binary | std::ios::trunc) << wal;
    const auto found = io::FindWalEnd(*rocksdb::FileSystem::Default(), path.parent_path());
    if (!found) {
      EXPECT_EQ(found.error().kind, io::ErrorKind::kCorrupt);
      EXPECT_TRUE(found.error().detail.starts_with(path.string() + ": ")) << found.error().detail;
      return found.error().detail.substr(path.string().size() + 2);
    }
    const auto end = std::ranges::find(ends_, found->value().bytes);
    return end == ends_.end() ? "half a record" : std::to_string(end - ends_.begin());
  }

  // The number of entries that are found in a copy of the log with `wal`, or what was said.
  std::string Found(const std::string& wal) {
    const TempDir copy;
    fs::copy(dir_ / "log", copy / "log");
    const fs::path path = fs::path(copy / "log") / fs::path(log_.wal()).filename();
    std::ofstream(path, std::ios::binary | std::ios::trunc) << wal;
    auto opened = io::OpenOldLog(copy / "log");
    if (!opened) return opened.error().detail;
    const auto log = (*opened)->Load();
    return log ? std::to_string(log->entries.size()) : log.error().detail;
  }

  static std::string WithZeros(std::string wal, std::uint64_t begin, std::uint64_t end) {
    return wal.replace(begin, end - begin, end - begin, '\0');
  }

  TempDir dir_;
  OldLogWriter log_{dir_ / "log"};
  std::vector<std::uint64_t> ends_ = {0};  // of the record of the n-th entry
};

TEST_F(WalTail, ARecordOfWhichAnySectorsAreMissingWasBeingWrittenAndIsDropped) {
  WriteEntry(100);
  WriteEntry(3000);
  const std::string wal = Wal();
  std::vector<std::uint64_t> edges = {ends_[1]};
  while (edges.back() < ends_[2]) edges.push_back(std::min((edges.back() / kSector + 1) * kSector, ends_[2]));
  const std::size_t sectors = edges.size() - 1;
  for (std::uint64_t missing = 1; missing < std::uint64_t{1} << sectors; ++missing) {
    SCOPED_TRACE("missing sectors, as bits: " + std::to_string(missing));
    std::string torn = wal;
    for (std::size_t i = 0; i < sectors; ++i) {
      if ((missing >> i & 1U) != 0) torn = WithZeros(std::move(torn), edges[i], edges[i + 1]);
    }
    EXPECT_EQ(Left(torn), "1");
  }
}

TEST_F(WalTail, AStoreGoesOnBeforeAnUnfinishedRecordAndRefusesACorruptOne) {
  WriteEntry(100);
  WriteEntry(3000);
  EXPECT_EQ(Found(WithZeros(Wal(), ends_[2] - 2 * kSector, ends_[2])), "1");
  std::string corrupt = Wal();
  ++corrupt[ends_[1] + 100];
  EXPECT_NE(Found(corrupt).find("where nothing is missing"), std::string::npos);
}

TEST_F(WalTail, ARecordOverManyBlocksOfWhichSomeAreMissingIsDropped) {
  WriteEntry(100);
  WriteEntry(200000);
  const std::string wal = Wal();
  for (std::uint64_t block = 0; block < 6; ++block) {
    SCOPED_TRACE("block " + std::to_string(block));
    const std::uint64_t begin = std::max(ends_[1], block << 15U);
    EXPECT_EQ(Left(WithZeros(wal, begin, (block + 1) << 15U)), "1");
    EXPECT_EQ(Left(WithZeros(wal, begin, ends_[2])), "1");
  }
}

TEST_F(WalTail, ARecordThatEndsWithTheFileTooEarlyIsDropped) {
  WriteEntry(100);
  WriteEntry(100);
  for (std::uint64_t size = ends_[1]; size < ends_[2]; ++size) {
    SCOPED_TRACE("bytes " + std::to_string(size));
    EXPECT_EQ(Left(Wal().substr(0, size)), "1");
  }
}

TEST_F(WalTail, ABadByteInTheLastRecordIsCorruptionAndNotAnUnfinishedWrite) {
  WriteEntry(100);
  WriteEntry(3000);
  // The length (bytes 4 and 5) is left out: a wrong one can claim sectors that were never written.
  for (std::uint64_t at = ends_[1]; at < ends_[2]; at += at < ends_[1] + 7 ? 1 : 97) {
    if (at == ends_[1] + 4 || at == ends_[1] + 5) continue;
    SCOPED_TRACE("byte " + std::to_string(at));
    std::string wal = Wal();
    wal[at] = static_cast<char>(wal[at] ^ 64);
    EXPECT_EQ(Left(wal), "corrupt at byte " + std::to_string(ends_[1]) + ", where nothing is missing");
  }
}

TEST_F(WalTail, AMissingSectorIsCorruptionIfAnyRecordFollows) {
  WriteEntry(3000);
  WriteEntry(3000);
  WriteEntry(3000);
  for (std::uint64_t sector = 0; (sector + 1) * kSector < ends_[2]; ++sector) {
    SCOPED_TRACE("sector " + std::to_string(sector));
    const std::string said = Left(WithZeros(Wal(), sector * kSector, (sector + 1) * kSector));
    EXPECT_NE(said.find("and a record begins at byte"), std::string::npos) << said;
  }
}

TEST_F(WalTail, AMissingBlockIsCorruptionIfARecordFollowsInALaterBlock) {
  for (int i = 0; i < 8; ++i) WriteEntry(20000);
  const std::string said = Left(WithZeros(Wal(), std::uint64_t{1} << 15U, std::uint64_t{3} << 15U));
  EXPECT_NE(said.find("and a record begins at byte"), std::string::npos) << said;
}

// --- Conversion ---

class Conversion : public testing::Test {
 protected:
  Conversion() {
    OldLogWriter old(directory_);
    Prng prng(5);
    for (int i = 0; i < 300; ++i) {
      io::LogBatch batch = RandomBatch(prng, model_);
      model_.Apply(batch);
      old.Write(std::move(batch));
      if (i == 150) old.Flush();
    }
  }
  io::Result<std::unique_ptr<io::LogStore>> Open(stores::LogUse use) {
    return io::OpenRaftLog({.directory = directory_, .use = use},
                           {files_, io::ThreadWorkers(), loop_.clock(), loop_, ++openings_});
  }
  std::string Found() {
    const auto log = Open(stores::LogUse::kWrite);
    if (!log) return log.error().detail;
    const auto contents = (*log)->Load();
    return contents ? Show(*contents) : contents.error().detail;
  }

  void ExpectNothingOfTheOldLog() const {
    for (const auto& file : fs::directory_iterator(directory_)) {
      const std::string name = file.path().filename();
      EXPECT_TRUE(name == "LOCK" || name.ends_with(".wal") || name.starts_with("DURABLE-")) << name;
    }
  }

  TempDir dir_;
  const std::string directory_ = dir_ / "log";
  LogModel model_;
  PumpLoop loop_;
  FaultyFiles files_{io::PosixFileSystem()};
  std::uint64_t openings_ = 0;
};

TEST_F(Conversion, AnOldLogIsReadAsItIsAndOpensAsTheSameInTheNewFormat) {
  const auto old = Open(stores::LogUse::kRead);
  ASSERT_TRUE(old.has_value()) << old.error().detail;
  EXPECT_EQ(Show((*old)->Load().value()), model_.text());
  EXPECT_TRUE(io::IsOldLog(files_, directory_).value());
  EXPECT_EQ(Found(), model_.text());
  EXPECT_FALSE(io::IsOldLog(files_, directory_).value());
  EXPECT_EQ(Found(), model_.text());
  ExpectNothingOfTheOldLog();
}

TEST_F(Conversion, WhatOthersKeepBesideTheLogStaysThereAndDoesNotKeepItFromOpening) {
  const fs::path of_the_disk = fs::path(directory_) / "lost+found";
  const fs::path of_an_operator = fs::path(directory_) / "0000000001.wal.copy";
  fs::create_directory(of_the_disk);
  std::ofstream(of_an_operator) << "x";
  for (const std::string start : {"first", "second"}) {
    EXPECT_EQ(Found(), model_.text()) << start;
    EXPECT_TRUE(fs::exists(of_the_disk) && fs::exists(of_an_operator)) << start;
  }
}

TEST_F(Conversion, ItCanBeCutShortAnywhereAndIsThenBegunAgainOrFinished) {
  bool finished = false;
  for (std::uint64_t calls = 0; !finished; ++calls) {
    SCOPED_TRACE("killed after " + std::to_string(calls) + " calls");
    bool has_struck = false;
    files_.SetInterceptor(AtCall(calls, {.halts = true}, has_struck));
    static_cast<void>(Open(stores::LogUse::kWrite));
    files_.SetInterceptor({});
    finished = !has_struck;
    const auto log = Open(stores::LogUse::kRead);
    ASSERT_TRUE(log.has_value()) << log.error().detail;
    EXPECT_EQ(Show((*log)->Load().value()), model_.text());
  }
  EXPECT_EQ(Found(), model_.text());
  ExpectNothingOfTheOldLog();
}

}  // namespace
}  // namespace metasrv::test
