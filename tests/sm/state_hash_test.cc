#include "sm/state_hash.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "common/check.h"
#include "common/prng.h"
#include "sm/layout.h"
#include "sm/machine.h"
#include "sm/mem_store.h"
#include "sm/row_codec.h"
#include "tests/sm/notation.h"

namespace metasrv::testing {
namespace {

std::uint64_t HashOf(const std::string& state) {
  sm::MemStore store;
  CHECK(store.Write(RowsOf(ParseState(state, 7))));
  return sm::ComputeStateHash(store);
}

// What a state holds beyond `S=5; a#3="1"`, and whether the hash tells.
struct Case {
  const char* state;
  bool same;
};

TEST(StateHash, CoversWhatClientsSeeAndNothingElse) {
  const std::vector<Case> cases = {
      {"S=5; a#3=\"1\"", true},
      {"S=5; a#3=\"2\"", false},
      {"S=5; b#3=\"1\"", false},
      {"S=5; a#4=\"1\"", false},
      {"S=5; a#3=\"1\"^T0+9", false},
      {"S=6; a#3=\"1\"", false},
      {"S=5; a#3=\"1\", b#5=\"\"", false},
      {"S=5; (empty)", false},
      {"S=5; a#3=\"1\"; nodes {1=A}", true},
      {"S=5; a#3=\"1\"; features {dummy}", true},
  };
  const std::uint64_t base = HashOf("S=5; a#3=\"1\"");
  for (const Case& one : cases) EXPECT_EQ(HashOf(one.state) == base, one.same) << one.state;
}

TEST(StateHash, LeavesOutTheRowsOfTheReplicaItself) {
  for (const auto row : {sm::kLastAppliedRow, sm::kLastMembershipRow, sm::kLogTimeRow, sm::kStateHashRow,
                         sm::kQuarantinedRow, sm::kRequestPlacesRow, sm::kOldExpiriesRow}) {
    EXPECT_FALSE(sm::IsHashed(row)) << row;
  }
  EXPECT_TRUE(sm::IsHashed(sm::kLastSeqRow));
  EXPECT_TRUE(sm::IsHashed(sm::ExpireRow(1, 2)));
  EXPECT_FALSE(sm::IsHashed(""));
}

TEST(StateHash, OfABatchIsThatOfItsRowsOneByOne) {
  Prng random(1);
  for (std::size_t count = 0; count < 40; ++count) {
    std::vector<sm::Row> rows = {{std::string(sm::kLastSeqRow), std::to_string(count % 2)}};
    while (rows.size() <= count) {
      const std::string key = std::to_string(rows.size());
      rows.emplace_back(random.Below(4) == 0 ? "?" + key : sm::RecordRow(key), std::string(random.Below(100), '\0'));
      for (char& byte : rows.back().second) byte = static_cast<char>(random.Next());
    }
    sm::RowsHash one_by_one(count);
    for (const auto& [row, value] : rows) one_by_one.Add(row, value);
    sm::RowsHash at_once(count);
    at_once.Add({{rows.begin(), rows.end()}, nullptr});
    EXPECT_EQ(at_once.value(), one_by_one.value()) << count;
    EXPECT_EQ(at_once.counts(), one_by_one.counts()) << count;
  }
}

TEST(StateHash, OfNothingIsZeroAndASequenceOfZeroIsNothing) {
  sm::MemStore store;
  EXPECT_EQ(sm::ComputeStateHash(store), 0U);
  EXPECT_EQ(sm::ReadStateHash(store), std::nullopt);
  sm::RowsHash rows;
  rows.Add(sm::kLastSeqRow, "0");
  EXPECT_EQ(rows.value(), 0U);
}

TEST(RowCounts, BeginWithAWordThatRelease7StopsAtExactlyWhileARecordHasACascadeId) {
  sm::MemStore store;
  sm::Machine machine(store);
  std::uint64_t index = 0;
  const auto is_marked_after = [&](const char* entry) {
    const std::string payload = sm::Serialize(*ParseEntry(entry).command);
    const sm::LogEntry next{{Term(1), NodeId(1), LogIndex(index++)}, payload};
    EXPECT_TRUE(machine.Apply({&next, 1}));
    EXPECT_EQ(sm::ReadRowCounts(store), sm::SumRows(store).counts());
    return store.Get(sm::kRowCountsRow).value().starts_with("cascades ");
  };
  EXPECT_FALSE(is_marked_after(R"(T0: Txn then [put o "x"])"));
  EXPECT_TRUE(is_marked_after("T0: Txn then [enable o]"));
  EXPECT_TRUE(is_marked_after(R"(T0: Txn then [put k "x"])"));
  EXPECT_FALSE(is_marked_after("T0: Txn then [delete o]"));
}

TEST(StateHash, OfAnImportedStateIsFoundWithoutAStoredRow) {
  sm::MemStore store;
  ASSERT_TRUE(store.Write(RowsOf(ParseState("S=5; a#3=\"1\"", 7))));
  sm::Machine machine(store);
  EXPECT_EQ(machine.state_hash(), sm::ComputeStateHash(store));
  const sm::LogEntry blank{{Term(1), NodeId(1), LogIndex(0)}, {}, nullptr};
  ASSERT_TRUE(machine.Apply(std::span(&blank, 1)));
  EXPECT_EQ(sm::ReadStateHash(store), sm::ComputeStateHash(store));
}

// A row that changed behind the machine's back stays visible as a difference, whatever is applied later.
TEST(StateHash, NeverForgetsARowThatWasChangedBehindItsBack) {
  sm::MemStore store;
  ASSERT_TRUE(store.Write(RowsOf(ParseState("S=5; a#3=\"1\"", 7))));
  sm::Machine machine(store);
  const sm::LogEntry blank{{Term(1), NodeId(1), LogIndex(0)}, {}, nullptr};
  ASSERT_TRUE(machine.Apply(std::span(&blank, 1)));
  ASSERT_TRUE(store.Write(RowsOf(ParseState("S=5; a#3=\"2\"", 7))));
  const std::string payload = ParseEntry("T0: UpsertKV a Any Update \"3\"").command->SerializeAsString();
  const sm::LogEntry put{{Term(1), NodeId(1), LogIndex(1)}, payload, nullptr};
  ASSERT_TRUE(machine.Apply(std::span(&put, 1)));
  EXPECT_NE(machine.state_hash(), sm::ComputeStateHash(store));
}

}  // namespace
}  // namespace metasrv::testing
