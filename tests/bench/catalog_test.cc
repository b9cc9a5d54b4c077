#include "loadgen/databend/catalog.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>

#include "loadgen/databend/table_operations.h"

namespace metasrv::loadgen {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

// An in-memory store that records the kind and size of each Get and Commit in `calls`.
class FakeKv final : public KvClient {
 public:
  Task<std::vector<Record>> Get(std::vector<std::string> keys) override {
    calls.push_back("get " + std::to_string(keys.size()));
    std::vector<Record> found;
    for (const std::string& key : keys) found.push_back(Find(key));
    co_return found;
  }
  Task<std::vector<Record>> List(std::string prefix) override { co_return RecordsWithPrefix(prefix); }
  Task<std::optional<std::uint64_t>> Commit(Txn txn) override {
    calls.push_back("if " + std::to_string(txn.conditions.size()) + " put " + std::to_string(txn.puts.size()));
    if (!txn.conditions.empty() && conflicts_once) {
      conflicts_once = false;
      co_return std::nullopt;
    }
    for (const auto& [key, seq] : txn.conditions) {
      if (Find(key).seq != seq) co_return std::nullopt;
    }
    const std::uint64_t first = seq_ + 1;
    for (const Txn::Put& put : txn.puts) records_[put.key] = {put.key, put.value, ++seq_};
    co_return first;
  }

  [[nodiscard]] Record Find(const std::string& key) const {
    return records_.contains(key) ? records_.at(key) : Record{key, "", 0};
  }
  [[nodiscard]] std::vector<Record> RecordsWithPrefix(const std::string& prefix) const {
    std::vector<Record> found;
    for (const auto& [key, record] : records_) {
      if (key.starts_with(prefix)) found.push_back(record);
    }
    return found;
  }

  std::vector<std::string> calls;
  bool conflicts_once = false;  // makes the next conditional transaction fail

 private:
  std::map<std::string, Record> records_;
  std::uint64_t seq_ = 0;
};

// Runs `task` and returns its error, or "ok".
std::string Finish(Task<> task) {
  std::string result = "suspended";
  Spawn(std::move(task), [&](const TaskOutcome& outcome) { result = outcome ? "ok" : outcome.error(); });
  return result;
}

constexpr TableLayout kLayout{.prefix = 7, .db_size = 4, .meta_size = 600};

TEST(Catalog, CreatingATableTakesAnIdThenThreeConditionsAndFivePuts) {
  FakeKv kv;
  ASSERT_EQ("ok", Finish(CreateNextTable(kv, kLayout, 2, 0)));
  kv.calls.clear();
  ASSERT_EQ("ok", Finish(CreateNextTable(kv, kLayout, 2, 1)));
  EXPECT_THAT(kv.calls, ElementsAre("get 1", "get 1", "get 2", "if 0 put 1", "if 3 put 5"));
  const std::uint64_t database = std::stoull(kv.Find("__fd_database/bench%2d7/db%2d7%2d2%2d0").value);
  const std::uint64_t table = std::stoull(kv.Find(TableNamesPrefix(database) + "t%2d1").value);
  EXPECT_GE(kv.Find(TableKey(table)).value.size(), 600U);
}

TEST(Catalog, CreatingATableRetriesAfterAConflictAndKeepsAnExistingTable) {
  FakeKv kv;
  ASSERT_EQ("ok", Finish(CreateNextTable(kv, kLayout, 1, 0)));
  kv.conflicts_once = true;
  ASSERT_EQ("ok", Finish(CreateNextTable(kv, kLayout, 1, 1)));
  EXPECT_EQ(2U, kv.RecordsWithPrefix("__fd_table_by_id/").size());
  ASSERT_EQ("ok", Finish(CreateNextTable(kv, kLayout, 1, 0)));
  EXPECT_EQ(2U, kv.RecordsWithPrefix("__fd_table_by_id/").size());
}

TEST(Catalog, BatchesSpanDatabasesAndGiveEveryTableItsOwnId) {
  FakeKv kv;
  ASSERT_EQ("ok", Finish(CreateTableBatch(kv, kLayout, 5, 1, 0)));
  ASSERT_EQ("ok", Finish(CreateTableBatch(kv, kLayout, 5, 1, 1)));
  EXPECT_EQ("if 0 put 20", kv.calls.back());
  EXPECT_EQ(3U, kv.RecordsWithPrefix("__fd_database/").size());
  for (const char* prefix : {"__fd_table/", "__fd_table_by_id/", "__fd_table_id_list/", "__fd_table_id_to_name/"}) {
    EXPECT_EQ(10U, kv.RecordsWithPrefix(prefix).size()) << prefix;
  }
}

TEST(Catalog, ALookupIsFourSingleReadsAndFailsForAMissingTable) {
  FakeKv kv;
  Prng random(1);
  EXPECT_THAT(Finish(GetRandomTable(kv, kLayout, 1, 10, random)), HasSubstr("there is no record __fd_database/"));
  ASSERT_EQ("ok", Finish(CreateTableBatch(kv, kLayout, 10, 1, 0)));
  for (int i = 0; i < 50; ++i) {
    kv.calls.clear();
    ASSERT_EQ("ok", Finish(GetRandomTable(kv, kLayout, 1, 10, random)));
    EXPECT_THAT(kv.calls, ElementsAre("get 1", "get 1", "get 1", "get 1"));
  }
}

}  // namespace
}  // namespace metasrv::loadgen
