#include "io/real/posix/paced_deletion.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <thread>

#include "io/real/posix/disk_pacer.h"
#include "io/real/posix/posix_file_system.h"
#include "tests/support/temp_dir.h"

namespace metasrv::test {
namespace {

// Provides a file of 4 MiB, and a thread that keeps reporting log writes so that the DiskPacer considers the log busy.
class DeletionWhileTheLogIsBusy : public testing::Test {
 protected:
  static constexpr off_t kBytes = off_t{4} << 20U;

  DeletionWhileTheLogIsBusy() {
    std::ofstream(path_) << std::string(kBytes, 'x');
    while (!io::DiskPacer::Get().IsLogBusy()) std::this_thread::yield();
  }

  // Removes the file while a descriptor with `flags` is open, and returns the size that this descriptor sees
  // afterwards. O_RDONLY makes the descriptor a reader; O_PATH does not.
  off_t SizeAfterRemoval(int flags) {
    const int descriptor = open(path_.c_str(), flags);
    EXPECT_TRUE(io::PosixFileSystem().Remove(path_));
    struct stat file {};
    EXPECT_EQ(fstat(descriptor, &file), 0);
    close(descriptor);
    return file.st_size;
  }

  const TempDir directory_;
  const std::string path_ = directory_ / "file";
  const std::jthread log_{[](const std::stop_token& stop) {
    for (; !stop.stop_requested(); std::this_thread::yield()) io::DiskPacer::Get().OnLogWritten(4096);
  }};
};

TEST_F(DeletionWhileTheLogIsBusy, ALargeFileIsTruncatedInStepsUnlessTheDiskIsNearlyFull) {
  // The removal is retried, because a stall of the test machine can make the log look idle.
  bool was_truncated = false;
  for (int attempt = 0; attempt < 20 && !was_truncated; ++attempt) {
    std::ofstream(path_) << std::string(kBytes, 'x');
    was_truncated = SizeAfterRemoval(O_PATH) < kBytes;
  }
  EXPECT_EQ(was_truncated, std::filesystem::space(directory_.path()).available >= std::uintmax_t{2} << 30U);
  EXPECT_EQ(io::FileWork::Within(Duration::Seconds(3600)), CommitDelay::kDeletion);
}

TEST_F(DeletionWhileTheLogIsBusy, AReaderKeepsTheWholeFile) { EXPECT_EQ(SizeAfterRemoval(O_RDONLY), kBytes); }

TEST_F(DeletionWhileTheLogIsBusy, AHardLinkKeepsTheWholeFile) {
  std::filesystem::create_hard_link(path_, directory_ / "link");
  EXPECT_EQ(SizeAfterRemoval(O_PATH), kBytes);
}

TEST_F(DeletionWhileTheLogIsBusy, TheTargetOfARemovedLinkStaysWhole) {
  std::filesystem::create_symlink(path_, directory_ / "link");
  EXPECT_TRUE(io::PosixFileSystem().Remove(directory_ / "link"));
  EXPECT_EQ(std::filesystem::file_size(path_), kBytes);
}

TEST_F(DeletionWhileTheLogIsBusy, AFailedRemovalLeavesTheWholeFile) {
  { const io::PacedDeletion deletion(path_); }
  EXPECT_EQ(std::filesystem::file_size(path_), kBytes);
}

TEST(DiskPacer, NeverDelaysTheThreadThatWritesTheLog) {
  io::DiskPacer pacer;
  pacer.OnLogWritten(4096);
  EXPECT_EQ(pacer.AwaitTurn(), SIZE_MAX);
}

}  // namespace
}  // namespace metasrv::test
