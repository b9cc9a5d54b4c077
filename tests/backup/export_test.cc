#include <gtest/gtest.h>

#include <ranges>

#include "sm/layout.h"
#include "tests/backup/document.h"

namespace metasrv::backup {
namespace {

TEST(Export, OfAnEmptyDirectoryHasFiveLines) {
  EXPECT_EQ(Export(Directory()), ReadLines("backup/cases/empty_directory.jsonl"));
}

TEST(Export, OfANewSingleNodeHasItsFiveEntriesAndTheState) {
  Lines want = ReadLines("backup/cases/new_single_node.jsonl");
  Lines got = Reexport(want);
  want.push_back(R"(["state_machine/0",{"Sequences":{"key":"generic-kv","value":0}}])");
  want.push_back(
      R"(["state_machine/0",{"StateMachineMeta":{"key":"LastMembership","value":{"Membership":{"log_id":null,"membership":{"configs":[],"nodes":{}}}}}}])");
  EXPECT_EQ(got, want);
}

TEST(Export, OfALogWithoutStateRowsStillHasTheStateLines) {
  Source source;
  source.log = std::make_unique<io::VectorCursor>(std::vector<Entry>{Entry::Blank({})});
  source.state = sm::MemStore().NewSnapshot();
  EXPECT_EQ(std::ranges::distance(ExportLines(std::move(source))), 5 + 1 + 2);
}

TEST(Export, WritesTheNodesOwnIdForATermWithoutAVote) {
  Source source;
  source.node_id = NodeId(3);
  source.hard_state = HardState{Term(5), std::nullopt, false};
  source.state = sm::MemStore().NewSnapshot();
  EXPECT_EQ(std::ranges::to<Lines>(ExportLines(std::move(source))).at(2),
            R"(["raft_log",{"Vote":{"leader_id":{"term":5,"node_id":3},"committed":false}}])");
}

TEST(Export, OrdersNodesByNumberExpiryByTimeAndRecordsByBytes) {
  auto node = [](int id) {
    return R"(["state_machine/0",{"Nodes":{"key":)" + std::to_string(id) +
           R"(,"value":{"name":"","endpoint":{"addr":"h","port":1},"grpc_api_advertise_address":null}}}])";
  };
  auto expire = [](int time_ms, int seq) {
    return R"(["state_machine/0",{"Expire":{"key":{"time_ms":)" + std::to_string(time_ms) + R"(,"seq":)" +
           std::to_string(seq) + R"(},"value":{"seq":1,"key":"k"}}}])";
  };
  auto record = [](const std::string& key) {
    return R"(["state_machine/0",{"GenericKV":{"key":")" + key + R"(","value":{"seq":1,"meta":null,"data":[]}}}])";
  };
  Lines ordered{node(2),    node(10),    expire(5, 10), expire(20, 3), expire(20, 12),
                record(""), record("a"), record("a/"),  record("b"),   record("é")};
  Lines got = Reexport(Document(Lines(ordered.rbegin(), ordered.rend())));
  ASSERT_EQ(got.size(), 7 + ordered.size());
  EXPECT_EQ(Lines(got.begin() + 7, got.end()), ordered);
}

std::string ExpireLineOf(int seq, int value_seq) {
  return R"(["state_machine/0",{"Expire":{"key":{"time_ms":5,"seq":)" + std::to_string(seq) + R"(},"value":{"seq":)" +
         std::to_string(value_seq) + R"(,"key":"k"}}}])";
}

Lines ExpireLinesOf(const Directory& directory) {
  Lines lines = Export(directory);
  std::erase_if(lines, [](const std::string& line) { return !line.contains(R"({"Expire")"); });
  return lines;
}

TEST(Export, GivesAnExpiryEntryTheSeqOfItsRecordAndWhatAnOldBackupBroughtKeepsItsOne) {
  for (const bool from_old_backup : {false, true}) {
    auto directory = Import(Document(from_old_backup ? Lines{ExpireLineOf(12, 1)} : Lines{}));
    ASSERT_TRUE(directory.has_value());
    pb::ExpireValue written;
    written.set_seq(sm::kExpiryValueSeq);
    written.set_key("k");
    sm::WriteBatch batch;
    batch.Put(sm::ExpireRow(5, 13), written.SerializeAsString());
    ASSERT_TRUE((*directory)->state.Write(std::move(batch)));
    EXPECT_EQ(ExpireLinesOf(**directory),
              from_old_backup ? Lines({ExpireLineOf(12, 1), ExpireLineOf(13, 13)}) : Lines({ExpireLineOf(13, 13)}));
    EXPECT_EQ(Reexport(Export(**directory)), Export(**directory));
  }
}

// Every node skips such an entry, as every reader of the format skips a blank one.
TEST(Export, ShowsACommandThatCanNotBeReadAsABlankEntry) {
  const auto id = [](std::uint64_t index) { return LogId{Term(1), NodeId(1), LogIndex(index)}; };
  pb::Command command;
  command.mutable_add_node()->mutable_node()->set_addr("m\xfcller");
  Source source;
  source.log = std::make_unique<io::VectorCursor>(
      std::vector<Entry>{Entry::Normal(id(1), command.SerializeAsString()), Entry::Blank(id(2))});
  source.state = sm::MemStore().NewSnapshot();
  const auto lines = std::ranges::to<Lines>(ExportLines(std::move(source)));
  ASSERT_GT(lines.size(), 6U);
  EXPECT_EQ(lines[5], R"(["raft_log",{"LogEntry":{"log_id":{"leader_id":{"term":1,"node_id":1},"index":1},)"
                      R"("payload":"Blank"}}])");
  EXPECT_EQ(Reexport(lines), lines);
}

TEST(Export, HasTheEnabledFeaturesAfterTheMembership) {
  auto directory = Import(Document({}));
  ASSERT_TRUE(directory.has_value());
  sm::WriteBatch batch;
  batch.Put(sm::FeatureRow("dummy"), "");
  batch.Put(sm::FeatureRow("cascade_key"), "");
  ASSERT_TRUE((*directory)->state.Write(std::move(batch)));
  Lines expected = ReadLines("backup/cases/header_only.out.jsonl");
  expected.emplace_back(
      R"(["state_machine/0",{"StateMachineMeta":{"key":"Features","value":{"Features":["cascade_key","dummy"]}}}])");
  EXPECT_EQ(Export(**directory), expected);
}

}  // namespace
}  // namespace metasrv::backup
