#include "backup/format/binary.h"

#include <gtest/gtest.h>

#include <initializer_list>
#include <string>

#include "sm/layout.h"
#include "sm/record.h"
#include "sm/row_stream.h"
#include "tests/backup/directory.h"

namespace metasrv::backup {
namespace {

constexpr const char* kHeader = R"(["header",{"DataHeader":{"key":"header","value":{"version":"V004"}}}])";

pb::BackupPart LinePart(const std::string& text) {
  pb::BackupPart part;
  part.set_line(text);
  return part;
}

pb::BackupPart RecordLinePart(const std::string& key) {
  return LinePart(R"(["state_machine/0",{"GenericKV":{"key":")" + key +
                  R"(","value":{"seq":1,"meta":null,"data":[]}}}])");
}

pb::BackupPart RowsPart(std::initializer_list<sm::Row> rows) {
  pb::BackupPart part;
  for (const auto& [key, value] : rows) sm::AppendRow(key, value, *part.mutable_rows());
  return part;
}

sm::Row RecordAt(const std::string& key) { return {sm::RecordRow(key), sm::Record(1, "v", std::nullopt, 5).stored()}; }

std::string RefusalOf(Parts parts) {
  parts.insert(parts.begin(), LinePart(kHeader));
  return ImportBinary(parts).error_or("");
}

TEST(BinaryBackup, IsRefusedIfAKeyRepeatsOrDescendsEvenAcrossBlocks) {
  EXPECT_EQ(RefusalOf({RowsPart({RecordAt("a")}), RowsPart({RecordAt("b")})}), "");
  for (const std::string second : {"a", "b"}) {
    EXPECT_EQ(RefusalOf({RowsPart({RecordAt("b")}), RowsPart({RecordAt(second)})}),
              "key `" + second + "` is out of order (line 3, column 1)");
  }
}

TEST(BinaryBackup, IsRefusedIfItMixesRowsWithLinesOfRecords) {
  EXPECT_TRUE(RefusalOf({RowsPart({RecordAt("a")}), RecordLinePart("a")}).contains("both as lines and as rows"));
  EXPECT_TRUE(RefusalOf({RecordLinePart("a"), RowsPart({RecordAt("a")})}).contains("both as lines and as rows"));
}

TEST(BinaryBackup, IsRefusedIfARowIsOneThatNoStateMachineWrites) {
  const std::string record = RecordAt("a").second;
  for (const sm::Row& row :
       {sm::Row("k\xff", record), sm::Row("ka", record + record), sm::Row("ka", "\x12\x05v"), sm::Row("e1", "")}) {
    EXPECT_TRUE(RefusalOf({RowsPart({row})}).contains("a row is malformed")) << row.first;
  }
}

TEST(BinaryBackup, NeedsANewerReleaseIfItHasAnUnknownVersionPartTableOrField) {
  pb::BackupPart later;
  ASSERT_TRUE(later.ParseFromString("\x48\x01"));
  for (const pb::BackupPart& part :
       {later, RowsPart({{"xa", ""}}), RowsPart({{"ka", "\x48\x01"}}), RowsPart({{"ka", "\x1a\x02\x48\x01"}})}) {
    EXPECT_TRUE(RefusalOf({part}).contains("a newer release is needed")) << part.ShortDebugString();
  }
  EXPECT_TRUE(CheckBinaryVersion("databend-meta rows 1"));
  EXPECT_TRUE(CheckBinaryVersion("databend-meta rows 2").error().is_unknown);
}

TEST(BinaryBackup, IsRefusedIfABlockIsMissingBeforeItsEndMarker) {
  BinaryEncoder encoder;
  std::string binary;
  for (const pb::BackupPart& part : {RowsPart({RecordAt("a")}), RowsPart({RecordAt("b")})}) {
    ASSERT_TRUE(encoder.Add(part, binary));
  }
  encoder.Finish(binary);
  Parts parts = PartsOf(binary);
  EXPECT_EQ(RefusalOf(parts), "");
  parts.erase(parts.begin());
  EXPECT_TRUE(RefusalOf(parts).contains("do not add up to the state hash"));
}

TEST(BinaryBackup, LeavesOutEntriesThatTheStateHasSuperseded) {
  const auto stale = Import(
      {kHeader,
       R"(["raft_log",{"LogEntry":{"log_id":{"leader_id":{"term":3,"node_id":2},"index":41},"payload":"Blank"}}])",
       R"(["state_machine/0",{"StateMachineMeta":{"key":"LastApplied","value":{"LogId":)"
       R"({"leader_id":{"term":8,"node_id":2},"index":40}}}}])"});
  const auto restored = ImportBinary(PartsOf(ExportBinary(*stale.value())));
  ASSERT_TRUE(restored) << restored.error();
  EXPECT_TRUE((*restored)->log.Load()->entries.empty());
}

TEST(BinaryBackup, IsNotWrittenFromUnsortedLines) {
  BinaryEncoder encoder;
  std::string binary;
  ASSERT_TRUE(encoder.Add(RecordLinePart("b"), binary));
  EXPECT_TRUE(encoder.Add(RecordLinePart("a"), binary).error_or("").contains("not sorted"));
}

}  // namespace
}  // namespace metasrv::backup
