// Tests reading the log and snapshot files in an upstream data directory.

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "backup/export/exporter.h"
#include "backup/upstream/log.h"
#include "backup/upstream/snapshot.h"
#include "backup/upstream/upstream.h"
#include "sim/upstream/upstream_writer.h"
#include "sm/read.h"
#include "tests/backup/document.h"
#include "tests/backup/upstream_lines.h"

namespace metasrv::backup {
namespace {

using sim::UpstreamFiles;
using sim::UpstreamRecord;

std::string Id(int term, int node, int index) {
  return R"({"leader_id":{"term":)" + std::to_string(term) + R"(,"node_id":)" + std::to_string(node) + R"(},"index":)" +
         std::to_string(index) + "}";
}
std::string Blank(int term, int node, int index) {
  return R"(["raft_log",{"LogEntry":{"log_id":)" + Id(term, node, index) + R"(,"payload":"Blank"}}])";
}

Lines SmallBackup() {
  return Document(
      {R"(["raft_log",{"NodeId":1}])", R"(["raft_log",{"Vote":{"leader_id":{"term":3,"node_id":2},"committed":true}}])",
       R"(["raft_log",{"Committed":)" + Id(3, 2, 7) + "}]", R"(["raft_log",{"Purged":)" + Id(1, 1, 4) + "}]",
       Blank(1, 1, 5), Blank(3, 1, 6), Blank(3, 2, 7), Blank(3, 2, 8),
       R"(["state_machine/0",{"Sequences":{"key":"generic-kv","value":9}}])",
       R"(["state_machine/0",{"StateMachineMeta":{"key":"LastApplied","value":{"LogId":)" + Id(3, 1, 6) + "}}}]",
       R"(["state_machine/0",{"StateMachineMeta":{"key":"LastMembership","value":{"Membership":{"log_id":)" +
           Id(1, 1, 0) + R"(,"membership":{"configs":[[1,2]],"nodes":{"1":{},"2":{}}}}}}}])",
       R"(["state_machine/0",{"Expire":{"key":{"time_ms":5000,"seq":3},"value":{"seq":3,"key":"b"}}}])",
       R"(["state_machine/0",{"GenericKV":{"key":"a","value":{"seq":2,"meta":null,"data":[0,200]}}}])",
       R"(["state_machine/0",{"GenericKV":{"key":"b","value":{"seq":3,"meta":{"expire_at":5},"data":[]}}}])"});
}

UpstreamFiles SmallDirectory() {
  return sim::UpstreamDirectoryOf(SmallBackup(), {.records_per_file = 3, .rows_per_block = 2});
}

// Returns the name of the last log file.
std::string LastOf(const std::map<std::string, std::string>& files) { return files.rbegin()->first; }

// Returns the reader's notice about a torn record at the end of the log, or an empty string.
std::string TornTailNoticeOf(const UpstreamFiles& files) {
  const auto data = ReadUpstream(sim::MemFolder(files.log), sim::MemFolder(files.snapshots), io::DieOfFailedRead);
  return data ? data->unfinished : "";
}

std::string WithFlippedBit(std::string bytes, std::size_t at) {
  bytes[at] = static_cast<char>(bytes[at] ^ 1);
  return bytes;
}

TEST(Upstream, ADirectoryExportsAsTheBackupThatItWasBuiltFrom) { EXPECT_EQ(LinesOf(SmallDirectory()), SmallBackup()); }

class CountedFile final : public io::StoredFile {
 public:
  explicit CountedFile(std::string bytes) : bytes_(std::move(bytes)) {}
  [[nodiscard]] std::uint64_t size() const override { return bytes_.size(); }
  [[nodiscard]] std::expected<std::string, io::Error> Read(std::uint64_t at, std::size_t bytes) const override {
    ++reads_;
    return bytes_.substr(at, bytes);
  }
  [[nodiscard]] int reads() const { return reads_; }

 private:
  const std::string bytes_;
  mutable int reads_ = 0;
};

TEST(Upstream, TheScalarsOfAnOpenSnapshotNeedNoReadOfItsFile) {
  const auto file = std::make_shared<CountedFile>(SmallDirectory().snapshots.begin()->second);
  const auto snapshot = UpstreamSnapshot::Open("snapshot", file, io::DieOfFailedRead).value();
  const int reads = file->reads();
  EXPECT_EQ(sm::ReadLastSeq(*snapshot), 9U);
  EXPECT_TRUE(sm::ReadFeatures(*snapshot).empty());
  EXPECT_EQ(file->reads(), reads);
  EXPECT_TRUE(sm::GetRecord(*snapshot, "a", WallMillis()));
}

TEST(Upstream, AnEmptyDirectoryExportsNoData) { EXPECT_EQ(LinesOf({}).size(), 5U); }

TEST(Upstream, EntriesThatWereRemovedDoNotComeBack) {
  for (const std::size_t removed : {1, 2, 5}) {
    EXPECT_EQ(LinesOf(sim::UpstreamDirectoryOf(SmallBackup(), {.records_per_file = 4, .removed_entries = removed})),
              SmallBackup());
  }
}

TEST(Upstream, ATornTailIsSkippedAndReported) {
  const UpstreamFiles whole = SmallDirectory();
  const std::string last = LastOf(whole.log);
  const std::string record = UpstreamRecord(1,
                                            "\x82\xa9leader_id\x82\xa4term\x03\xa7node_id\x02\xa5index\x09\xa5"
                                            "Blank");
  for (std::size_t size = 1; size < record.size(); ++size) {
    UpstreamFiles torn = whole;
    torn.log[last] += record.substr(0, size);
    EXPECT_EQ(LinesOf(torn), SmallBackup()) << size;
    EXPECT_NE(TornTailNoticeOf(torn).find(last), std::string::npos);
  }
  for (const std::size_t zeros : {1, 4, 17, 5000}) {
    UpstreamFiles torn = whole;
    torn.log[last] += std::string(zeros, '\0');
    EXPECT_EQ(LinesOf(torn), SmallBackup()) << zeros;
  }
}

TEST(Upstream, CorruptionOfAnyByteIsDetected) {
  const UpstreamFiles whole = SmallDirectory();
  for (const auto& [name, bytes] : whole.log) {
    for (std::size_t at = 0; at < bytes.size(); ++at) {
      UpstreamFiles corrupt = whole;
      corrupt.log[name] = WithFlippedBit(bytes, at);
      // A corrupt length can make the very last record extend past the end of the file, which looks like a torn write.
      const std::string reported = ErrorOf(corrupt) + (name == LastOf(whole.log) ? TornTailNoticeOf(corrupt) : "");
      EXPECT_NE(reported.find(name), std::string::npos) << name << " " << at << ": " << reported;
    }
  }
  for (const auto& [name, bytes] : whole.snapshots) {
    for (std::size_t at = 0; at < bytes.size(); ++at) {
      UpstreamFiles corrupt = whole;
      corrupt.snapshots[name] = WithFlippedBit(bytes, at);
      EXPECT_NE(ErrorOf(corrupt).find(name), std::string::npos) << name << " " << at;
    }
  }
}

TEST(Upstream, ACorruptLengthThatReachesPastTheEndIsNotTakenForATornTail) {
  UpstreamFiles files = sim::UpstreamDirectoryOf(SmallBackup(), {});
  std::string& log = files.log.begin()->second;
  const std::size_t payload = log.find(
      "\xa5"
      "Blank");
  log[payload] = '\xbf';  // the header of a 31-byte string
  EXPECT_NE(ErrorOf(files), "");
}

TEST(Upstream, ACommitPointThatGoesBackIsAnErrorThatNamesTheFile) {
  UpstreamFiles files = SmallDirectory();
  const std::string last = LastOf(files.log);
  files.log[last] += UpstreamRecord(2, "\x82\xa9leader_id\x82\xa4term\x01\xa7node_id\x01\xa5index\x05");
  const std::string error = ErrorOf(files);
  EXPECT_TRUE(error.contains(last) && error.contains("the commit point goes back")) << error;
}

TEST(Upstream, AGapBetweenLogFilesIsAnError) {
  UpstreamFiles files = SmallDirectory();
  ASSERT_GT(files.log.size(), 2U);
  files.log.erase(std::next(files.log.begin()));
  EXPECT_NE(ErrorOf(files).find("is missing"), std::string::npos);
}

TEST(Upstream, FilesThatARotationHasBegunWithoutARecordAreIgnored) {
  const UpstreamFiles whole = SmallDirectory();
  const std::string first_record = whole.log.rbegin()->second.substr(0, 20);
  for (const std::string& begun : {std::string(), std::string(100, '\0'), first_record}) {
    UpstreamFiles files = whole;
    files.log[LastOf(files.log)] += first_record;
    files.log["r-00_000_000_000_001_000_000.wal"] = begun;
    files.log["r-00_000_000_000_002_000_000.wal"] = "";
    EXPECT_EQ(LinesOf(files), SmallBackup());
  }
}

TEST(Upstream, TheOldestFilesMayBeGone) {
  UpstreamFiles files = sim::UpstreamDirectoryOf(SmallBackup(), {.records_per_file = 1});
  // The first file holds the node id. The next three hold the vote, the commit point and the purge point.
  for (int i = 0; i < 4; ++i) files.log.erase(files.log.begin());
  EXPECT_EQ(LinesOf(files), SmallBackup());
}

TEST(Upstream, OldCommandFormatsAreRead) {
  // {"txid":nil,"time_ms":5,"cmd":{"Transaction":{...,"if_then":[{"request":{"FetchAddU64":{"key":"c","delta":-2}}}]}}}
  const std::string operation =
      "\x81\xa7request\x81\xabXetchAddU64\x82\xa3key\xa1"
      "c\xa5"
      "delta\xfe";
  std::string payload =
      "\x81\xa6Normal\x83\xa4txid\xc0\xa7time_ms\x05\xa3"
      "cmd\x81\xabTransaction\x83\xa9"
      "condition\x90\xa7if_then\x91" +
      operation +
      "\xa9"
      "else_then\x90";
  payload[payload.find("Xetch")] = 'F';
  const std::string id = "\x82\xa9leader_id\x82\xa4term\x01\xa7node_id\x01\xa5index\x00";
  UpstreamFiles files;
  files.log[sim::UpstreamLogName(0)] = UpstreamRecord(1, std::string(id.data(), id.size()) + '\0' + payload);
  const Lines lines = LinesOf(files);
  ASSERT_GT(lines.size(), 5U) << ErrorOf(files);
  EXPECT_NE(lines[5].find(R"({"FetchIncreaseU64":{"key":"c","match_seq":null,"delta":-2,"max_value":0}})"),
            std::string::npos)
      << lines[5];
}

void ExpectNeedsNewerRelease(const UpstreamFiles& files, const std::string& name) {
  const auto data = ReadUpstream(sim::MemFolder(files.log), sim::MemFolder(files.snapshots), io::DieOfFailedRead);
  ASSERT_FALSE(data.has_value()) << name;
  EXPECT_EQ(data.error().kind, io::ErrorKind::kIncompatible) << data.error().detail;
  EXPECT_TRUE(data.error().detail.contains(name)) << data.error().detail;
  EXPECT_TRUE(data.error().detail.ends_with("a newer release is needed to read this data")) << data.error().detail;
}

TEST(Upstream, WhatANewerVersionHasAddedIsRefusedByName) {
  const std::string transaction =
      R"({"Normal":{"cmd":{"Transaction":{"condition":[],"else_then":[],"if_then":[{"request":)";
  const std::pair<std::string, std::string> changes[] = {
      {R"("expire_at":5)", R"("expire_at":5,"novelty":1)"},
      {R"("configs")", R"("novelty":1,"configs")"},
      {R"("committed")", R"("novelty":1,"committed")"},
      {R"("Blank")", R"({"Normal":{"novelty":null,"cmd":{"RemoveNode":{"node_id":1}}}})"},
      {R"("Blank")", R"({"Normal":{"cmd":{"novelty":{}}}})"},
      {R"("Blank")", transaction + R"({"Get":{"key":"a","novelty":1}}}]}}}})"},
      {R"("Blank")", transaction + R"({"novelty":{}}}]}}}})"}};
  for (const auto& [known, newer] : changes) {
    Lines lines = SmallBackup();
    std::string& line = *std::ranges::find_if(lines, [&](const std::string& text) { return text.contains(known); });
    line.replace(line.find(known), known.size(), newer);
    ExpectNeedsNewerRelease(sim::UpstreamDirectoryOf(lines, {}), "`novelty`");
  }
}

// Returns a directory whose snapshot has `more` members in its system data, and `row` unless it is empty.
UpstreamFiles SnapshotWith(const std::string& more, const std::string& row = "") {
  const std::string system =
      R"({"last_membership":{"membership":{"configs":[],"nodes":{}}},"nodes":{},"sequence":1)" + more + "}";
  const auto blocks = row.empty() ? std::vector<std::string>() : std::vector<std::string>{"\x01" + row};
  return {.log = {}, .snapshots = {{"---1.snap", sim::UpstreamSnapshotFile(blocks, blocks.size(), system)}}};
}

TEST(Upstream, TheSystemDataMayHaveOnlyTheMembersOfKnownVersions) {
  EXPECT_EQ(ErrorOf(SnapshotWith(R"(,"data_seq":3,"key_counts":{"kv--":0},"sm_features":[])")), "");
  ExpectNeedsNewerRelease(SnapshotWith(R"(,"novelty":{})"), "`novelty`");
}

TEST(Upstream, ARowOfAnUnknownKeySpaceOrVersionNeedsANewerRelease) {
  using namespace std::string_literals;
  EXPECT_EQ(ErrorOf(SnapshotWith("", "\x06kv--/k\x01\x00\x07\x01\x04null\x00"s)), "");
  ExpectNeedsNewerRelease(SnapshotWith("", "\x06new-/k\x01\x00\x07\x01\x04null\x00"s), "`new-/k`");
  ExpectNeedsNewerRelease(SnapshotWith("", "\x06kv--/k\x01\x00\x07\x02\x04null\x00"s), "unknown version 2");
}

TEST(Upstream, ASnapshotWithCompressedBlocksIsRefusedWithTheWayToConvertIt) {
  using namespace std::string_literals;
  UpstreamFiles files = SmallDirectory();
  std::string& snapshot = files.snapshots.begin()->second;
  // The head of a block is its name and version with a checksum, which a record of the log has too.
  const std::string head = UpstreamRecord(0x626c6b00, std::string(11, '\0') + '\2');
  snapshot.replace(snapshot.find("blk\0"s), head.size(), head);
  const std::string error = ErrorOf(files);
  EXPECT_TRUE(error.contains("blocks of version 2") && error.contains("import the backup here")) << error;
}

TEST(StreamOffsetOfLogFile, ParsesOnlyLogFileNames) {
  EXPECT_EQ(StreamOffsetOfLogFile("r-00_000_000_000_000_000_000.wal"), 0U);
  EXPECT_EQ(StreamOffsetOfLogFile("r-00_000_000_000_001_200_000.wal"), 1'200'000U);
  for (const char* other :
       {"LOCK", "r-1.wal", "r-00_000_000_000_000_000_000.wal.tmp", "r-xx_000_000_000_000_000_000.wal", ""}) {
    EXPECT_FALSE(StreamOffsetOfLogFile(other)) << other;
  }
}

TEST(NewestSnapshot, ComparesNumericallyAndIgnoresUnfinishedFiles) {
  const std::vector<std::string> names = {
      "---1700000000009.snap",     "9-1-5-1700000000003.snap",     "10-1-4-1700000000001.snap",
      "10-1-4-1700000000002.snap", "10-1-4-1700000000000-k7.snap", "0.snap-1700000000005",
      "0.snap-17.tmp-3",           "11-1-1700000000009.snap",      "x-1-4-1700000000002.snap"};
  EXPECT_EQ(NewestSnapshot(names), "10-1-4-1700000000002.snap");
  EXPECT_EQ(NewestSnapshot({"---5.snap", "---7.snap"}), "---7.snap");
  EXPECT_EQ(NewestSnapshot({"0.snap-5"}), std::nullopt);
}

}  // namespace
}  // namespace metasrv::backup
