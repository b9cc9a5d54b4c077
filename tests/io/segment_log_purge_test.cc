// Tests which segment files the log keeps after a purge.

#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "tests/io/segment_log_fixture.h"

namespace metasrv::test {
namespace {

TEST_F(SegmentLogTest, PurgedFilesAreRecycledSoThatTheLogDoesNotGrow) {
  Open();
  std::size_t most = 0;
  for (std::uint64_t i = 0; i < 300; ++i) {
    io::LogBatch batch = Appending({TextEntry(1, i, std::string(1000, 'x'))});
    if (i >= 10) batch.purge_to = IdAt(1, i - 10);
    Write(std::move(batch));
    most = std::max(most, Image().size());
  }
  EXPECT_LE(most, 6U);
  Close();
  Open();
  const auto log = log_->Load();
  ASSERT_TRUE(log.has_value()) << log.error().detail;
  EXPECT_EQ(log->entries.size(), 10U);
  EXPECT_EQ(log->entries.front().id.index, LogIndex(290));
}

// Starts with a log of 30 entries, each of which fills one segment file.
class SegmentLogPurgeTest : public SegmentLogTest {
 protected:
  void SetUp() override {
    Open();
    for (std::uint64_t i = 0; i < 30; ++i) Write(Appending({TextEntry(1, i, std::string(31'000, 'x'))}));
  }
  void PurgeTo(std::uint64_t index) {
    io::LogBatch batch;
    batch.purge_to = IdAt(1, index);
    Write(std::move(batch));
  }
  std::size_t FilesAfterPurgeTo(std::uint64_t index) {
    PurgeTo(index);
    Close();  // waits until the files are removed
    return Image().size();
  }
};

TEST_F(SegmentLogPurgeTest, AtMostSixPurgedFilesAreKept) { EXPECT_LE(FilesAfterPurgeTo(19), 10U + 1 + 6); }

TEST_F(SegmentLogPurgeTest, AnEmptyLogKeepsOneSpareFile) { EXPECT_EQ(FilesAfterPurgeTo(29), 2U); }

TEST_F(SegmentLogPurgeTest, ABusyLogKeepsTheFilesThatItNeedsUntilTheNextPurge) {
  PurgeTo(29);
  for (std::uint64_t i = 30; i < 35; ++i) Write(Appending({TextEntry(1, i, std::string(31'000, 'x'))}));
  EXPECT_GE(FilesAfterPurgeTo(34), 1U + 5);
  Open();
  Write(Appending({TextEntry(1, 35, "the load has ended")}));
  EXPECT_EQ(FilesAfterPurgeTo(35), 2U);
}

TEST_F(SegmentLogPurgeTest, AFullDiskGetsAllPurgedFilesBackButOne) {
  Close();  // creates the spare file before the disk becomes full
  disk_->SetFreeBytes(0);
  Open();
  EXPECT_EQ(FilesAfterPurgeTo(19), 10U + 1 + 1);
}

}  // namespace
}  // namespace metasrv::test
