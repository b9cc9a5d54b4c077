#include <gmock/gmock.h>
#include <google/protobuf/unknown_field_set.h>
#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <deque>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <sstream>
#include <string>
#include <vector>

#include "sm/operations.h"
#include "tests/ctl/recorded_history.h"
#include "tests/ctl/stored_message.h"

// The entries in these tests are those that Databend 1.2.784 writes, which sends no query id.
namespace metasrv::ctl::statement_testing {
namespace {

using history_testing::Arguments;
using history_testing::Between;
using history_testing::ModelCluster;
using history_testing::RecordedHistory;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::Not;

struct Op {
  std::string key;
  std::optional<std::string> value = {};  // unset for a deletion
  std::uint64_t ttl_ms = 0;
};
using Ops = std::vector<Op>;

std::string Varints(const std::vector<std::pair<int, std::uint64_t>>& numbers) {
  google::protobuf::UnknownFieldSet fields;
  for (const auto& [field, number] : numbers) fields.AddVarint(field, number);
  std::string bytes;
  CHECK(fields.SerializeToString(&bytes));
  return bytes;
}

std::string IdList(const std::string& one_byte_ids) { return StoredMessage({{1, one_byte_ids}}); }
std::string Year(std::uint64_t year) { return std::to_string(year) + "-01-01 00:00:00 UTC"; }

// A table of the database `sales`, whose id is 1. Each function returns the entry for its next change.
struct Table {
  [[nodiscard]] std::string Key(const char* space) const {
    return "__fd_" + std::string(space) + "/" + std::to_string(id);
  }
  [[nodiscard]] std::string name_key() const { return "__fd_table/1/" + name; }
  [[nodiscard]] std::string list_key() const { return "__fd_table_id_list/1/" + name; }
  [[nodiscard]] std::string owner_key() const { return Key("object_owners/default/table-by-id"); }
  [[nodiscard]] std::string file_key() const { return Key("table_copied_files") + "/a.csv"; }
  [[nodiscard]] std::string own_id() const { return {static_cast<char>(id)}; }

  [[nodiscard]] Op Record() const {
    std::string value =
        StoredMessage({{1, StoredMessage({})},
                       {5, StoredMessage({{1, "snapshot_location"}, {2, "_ss/" + std::to_string(year)}})},
                       {20, Year(2000)},
                       {21, Year(year)},
                       {23, Varints({{1, rows}, {6, blocks}, {100, 24}, {101, 24}})}});
    if (is_dropped) value += StoredMessage({{24, Year(year)}});
    return {Key("table_by_id"), value};
  }
  [[nodiscard]] Op OwnName() const { return {Key("table_id_to_name"), Varints({{1, 1}}) + StoredMessage({{2, name}})}; }
  [[nodiscard]] Op Name() const { return {name_key(), std::to_string(id)}; }
  [[nodiscard]] Op Owner(const std::string& role = "public") const { return {owner_key(), StoredMessage({{1, role}})}; }
  [[nodiscard]] Op File() const { return {file_key(), StoredMessage({}), 86'400'000}; }

  [[nodiscard]] Ops Create(const std::string& earlier_ids = "") const {
    return {Record(), OwnName(), Name(), {list_key(), IdList(earlier_ids + own_id())}};
  }
  Ops Commit(std::uint64_t new_rows) {
    rows = new_rows;
    ++year;
    ++blocks;
    return {Record()};
  }
  Ops Compact() {
    ++year;
    --blocks;
    return {Record()};
  }
  Ops Copy() { return {Commit(rows + 2).front(), File()}; }
  Ops Drop() {
    is_dropped = true;
    return {Record(), {name_key()}};
  }
  Ops Undrop() {
    is_dropped = false;
    return {Record(), Name()};
  }
  Ops Lock() {
    const std::string query = "q" + std::to_string(id) + "-" + std::to_string(++revision);
    return {{Unlock().front().key, StoredMessage({{1, "alice"}, {3, query}}), 30'000}};
  }
  [[nodiscard]] Ops Unlock() const { return {{Key("table_lock/default") + "/" + std::to_string(revision)}}; }

  std::uint64_t id;
  std::string name;
  std::uint64_t rows = 3;
  std::uint64_t blocks = 5;
  std::uint64_t year = 2001;  // of the last commit
  std::uint64_t revision = 0;
  bool is_dropped = false;
};

// A cluster with the database `sales`. It undoes on its model, and continues its history with what the undo has
// written.
class Warehouse {
 public:
  Warehouse() { Write({{"__fd_database_id_to_name/1", StoredMessage({{1, "default"}, {2, "sales"}})}}); }

  // Returns the entry's index.
  std::string Write(const Ops& ops, const std::string& query_id = "") {
    meta::TxnRequest request;
    for (const auto& [key, value, ttl_ms] : ops) {
      meta::TxnOp& operation = *request.add_if_then();
      if (!value) {
        operation.mutable_delete_()->set_key(key);
        continue;
      }
      operation.mutable_put()->set_key(key);
      operation.mutable_put()->set_value(*value);
      if (ttl_ms > 0) operation.mutable_put()->set_ttl_ms(ttl_ms);
    }
    return Add(request, query_id);
  }

  // Returns the standard output and the error, if there is one.
  std::string Undo(UndoCommand command, const Ops& meanwhile = {}) {
    past.WriteWholeArchive();
    ModelCluster live(past.step(past.last()).model, now_ms);
    std::optional<meta::TxnRequest> sent;
    live.before_transaction = [&](const meta::TxnRequest& request) {
      if (!meanwhile.empty()) Write(meanwhile);
      live.model = past.step(past.last()).model;
      sent = request;
      return CommandResult();
    };
    command.apply = true;
    const auto done = past.Undo(command, live);
    if (sent) Add(*sent, "undo-" + command.entries);
    return past.output() + (done ? "" : done.error());
  }
  std::string Undo(const std::string& entries) { return Undo({.entries = entries}); }

  // Returns the lines of `history --brief`, without their times and with single spaces.
  Arguments Brief(Arguments options) {
    past.WriteWholeArchive();
    options.insert(options.begin(), {"history", "--brief"});
    std::istringstream text(past.RunForText(options).value());
    Arguments lines;
    for (std::string line; std::getline(text, line);) {
      line.erase(std::ranges::unique(line, [](char a, char b) { return a == ' ' && b == ' '; }).begin(), line.end());
      lines.push_back(line.substr(line.find(' ') + 1));
    }
    return lines;
  }

  [[nodiscard]] std::optional<std::string> Get(const std::string& key) const {
    return past.step(past.last()).model.Get(key, now_ms).transform([](const meta::SeqV& record) {
      return record.data();
    });
  }

  RecordedHistory past;
  std::uint64_t now_ms = testing::kT0;

 private:
  std::string Add(const meta::TxnRequest& request, const std::string& query_id) {
    pb::Command command;
    command.set_time_ms(++now_ms);
    *command.mutable_transaction() = request;
    command.mutable_origin()->set_query_id(query_id);
    past.Add(command);
    return std::to_string(past.last());
  }
};

// An entry, and the number of its statement among those of its table. The entries of a lock have none.
struct Step {
  Ops ops;
  std::optional<int> statement = {};
};

std::deque<Step> AnyStatementsOn(Table table) {
  std::deque<Step> steps;
  int statement = 0;
  const auto add = [&](Ops ops) { steps.push_back({std::move(ops), statement}); };
  const auto add_apart = [&](Ops ops, int other) { steps.push_back({std::move(ops), other}); };
  if (Between(0, 1) == 0) {
    add(table.Create());
    add({table.Owner()});
  } else {
    const std::string orphan = "__fd_table_id_list/1/orphan%40" + table.name;
    table.is_dropped = true;
    add({table.Record(), table.OwnName(), {orphan, IdList(table.own_id())}});
    add({table.Owner()});
    add(table.Commit(5));
    add({table.Undrop().front(), table.Name(), {orphan}, {table.list_key(), IdList(table.own_id())}});
  }
  for (std::size_t count = Between(1, 6); count > 0; --count) {
    statement += 3;
    const std::size_t kind = Between(0, 4);
    if (kind == 0) add(table.Commit(table.rows + 1));
    if (kind == 1) add({table.Owner("role" + std::to_string(statement))});
    if (kind == 2) {
      add(table.Drop());
      add({{table.owner_key()}});
      add_apart(table.Undrop(), statement + 1);
      add_apart({table.Owner()}, statement + 2);
    }
    if (kind < 3) continue;
    add_apart(table.Copy(), statement + 1);
    steps.push_back({table.Lock()});
    if (Between(0, 1) == 0) add_apart(table.Commit(table.rows + 1), statement + 2);
    add(table.Commit(kind == 3 ? table.rows - 1 : 0));
    if (kind == 3 && Between(0, 1) == 0) add(table.Compact());
    if (kind == 4) add({{table.file_key()}});
    steps.push_back({table.Unlock()});
  }
  return steps;
}

RC_GTEST_PROP(InterleavedSessions, EachEntryBelongsToTheStatementThatWroteIt, ()) {
  Warehouse cluster;
  std::vector<std::deque<Step>> sessions;
  for (const std::uint64_t id : {7, 8, 9}) sessions.push_back(AnyStatementsOn({id, "t" + std::to_string(id)}));
  std::map<std::pair<std::size_t, int>, std::size_t> first_entries;
  std::map<std::size_t, std::size_t> expected;
  while (!std::ranges::all_of(sessions, &std::deque<Step>::empty)) {
    const std::size_t table = Between(0, sessions.size() - 1);
    if (sessions[table].empty()) continue;
    const Step step = sessions[table].front();
    sessions[table].pop_front();
    cluster.Write(step.ops);
    const std::size_t index = cluster.past.last();
    if (step.statement) expected[index] = first_entries.try_emplace({table, *step.statement}, index).first->second;
  }
  cluster.past.WriteWholeArchive();
  std::map<std::size_t, std::size_t> found;
  for (const nlohmann::json& row : cluster.past.Run({"history", "--since", "3"}).value())
    found[row.at("index")] = row.at("statement").at("index");
  RC_ASSERT(found == expected);
}

// In this fixture, COPY has loaded the table sales.orders, which has 5 rows since the year 2002.
class Statements : public ::testing::Test, protected Warehouse {
 protected:
  Statements() {
    Write(orders_.Create());
    Write({orders_.Owner()});
    Write(orders_.Copy());
    loaded_ = Get(orders_.Key("table_by_id"));
    since_ = std::to_string(past.last() + 1);
  }

  std::string Delete(std::uint64_t rows_left) {
    Write(orders_.Lock());
    std::string index = Write(orders_.Commit(rows_left));
    Write(orders_.Unlock());
    return index;
  }
  std::string DropWithOwner(Table& table) {
    std::string index = Write(table.Drop());
    Write({{table.owner_key()}});
    return index;
  }
  [[nodiscard]] bool IsAsLoaded() const {
    return Get(orders_.Key("table_by_id")) == loaded_ && Get(orders_.file_key());
  }

  static constexpr const char* kTimeTravel =
      "SELECT * FROM sales.orders AT (TIMESTAMP => '2002-01-01 00:00:00+00:00'::TIMESTAMP)";
  Table orders_{7, "orders"};
  std::optional<std::string> loaded_;
  std::string since_;
};

TEST_F(Statements, ATruncateIsOneLineAndEachOfItsEntriesAndItsLocksQueryIdTakeItWhole) {
  for (const int way : {0, 1, 2}) {
    Write(orders_.Lock());
    const std::string commit = Write(Table(orders_).Commit(0));
    const std::string files = Write({{orders_.file_key()}});
    Write(orders_.Unlock());
    const std::string query = "q7-" + std::to_string(orders_.revision);
    EXPECT_EQ(Brief({"--since", commit}),
              Arguments{commit + " table sales.orders TRUNCATE rows 5 -> 0 SQL user alice, query " + query});
    EXPECT_THAT(past.errors(), HasSubstr("run `databend-metactl undo " + commit + "`"));
    const UndoCommand by_query{.filter = {.query = query}};
    EXPECT_THAT(way == 2 ? Undo(by_query) : Undo(way == 0 ? commit : files), HasSubstr("Reverted 2 keys"));
    EXPECT_TRUE(IsAsLoaded());
  }
  EXPECT_THAT(past.errors(), HasSubstr("whose files a purge may have deleted"));
}

TEST_F(Statements, TheLockOfANewerVersionGivesItsUserToTheStatementWithItsQueryId) {
  const std::string lock = "__fd_table_lock_v2/default/7/" + sm::SequentialSuffix(12);
  Write({{lock, StoredMessage({{1, "alice"}, {3, "q"}}), 30'000}}, "q");
  const std::string commit = Write(orders_.Commit(0), "q");
  EXPECT_THAT(Undo(commit), HasSubstr("has not ended"));
  Write({{orders_.file_key()}}, "q");
  Write({{lock}});
  EXPECT_EQ(Brief({"--deleted"}),
            Arguments{commit + " table sales.orders TRUNCATE rows 5 -> 0 SQL user alice, query q"});
  EXPECT_THAT(past.errors(), HasSubstr("run `databend-metactl undo --query q`"));
  EXPECT_THAT(Undo(commit), HasSubstr("Reverted 2 keys"));
}

TEST_F(Statements, ARangeTakesOneEntryAndWarnsThatItIsAPart) {
  Write(orders_.Lock());
  const std::string commit = Write(orders_.Commit(0));
  Write({{orders_.file_key()}});
  Write(orders_.Unlock());
  EXPECT_THAT(Undo(commit + ".." + commit), HasSubstr("Reverted 1 key"));
  EXPECT_THAT(past.errors(), HasSubstr("takes only 1 of the 2 entries"));
}

TEST_F(Statements, AnInsertThatSlipsIntoTheLockOfADeleteStays) {
  Write(orders_.Lock());
  Write(orders_.Commit(6));
  const auto inserted = Get(orders_.Key("table_by_id"));
  const std::string deletion = Write(orders_.Commit(1));
  Write(orders_.Unlock());
  EXPECT_EQ(Brief({"--since", since_}).at(0), "7 table sales.orders INSERT rows 5 -> 6");
  EXPECT_THAT(Undo(deletion), HasSubstr("Reverted 1 key"));
  EXPECT_EQ(Get(orders_.Key("table_by_id")), inserted);
}

TEST_F(Statements, ACommitThatMayContinueAnotherUnderTheSameLockIsRefusedWithBothMoments) {
  Write(orders_.Lock());
  Write(orders_.Commit(6));
  const std::string compaction = Write(orders_.Compact());
  Write(orders_.Unlock());
  EXPECT_THAT(Brief({"--since", since_}).at(1), HasSubstr("[uncertain: its table lock also encloses entry 7"));
  const std::string refusal = Undo(compaction);
  for (const char* part : {"bounds of its statement are uncertain", kTimeTravel, "'2003-01-01"})
    EXPECT_THAT(refusal, HasSubstr(part));
}

TEST_F(Statements, AStatementIsUncertainUntilItsLockIsReleasedOrHasExpired) {
  Write(orders_.Lock());
  const std::string commit = Write(orders_.Commit(0));
  EXPECT_THAT(Undo(commit), HasSubstr("has not ended where the history does"));
  now_ms += 31'000;
  EXPECT_THAT(Undo(commit), HasSubstr("Reverted 1 key"));
}

TEST_F(Statements, AnOwnerThatComesLateIsUncertainButTheRemovalOfOneIsNot) {
  const Table late{8, "late"};
  const std::string creation = Write(late.Create());
  const std::string drop = Write(orders_.Drop());
  now_ms += 6'000;
  const std::string owner = Write({late.Owner()});
  Write({{orders_.owner_key()}});
  for (const std::string& entry : {creation, owner}) EXPECT_THAT(Undo(entry), HasSubstr("more than 5 s apart"));
  EXPECT_THAT(Undo(drop), HasSubstr("Reverted 3 keys"));
}

TEST_F(Statements, AGrantToTheAdministratorIsNoPartOfTheDropOfTheOldOwner) {
  const auto role = [](std::uint64_t year) { return Op{"__fd_roles/default/dev", StoredMessage({{4, Year(year)}})}; };
  Write({role(2001)});
  Write({orders_.Owner("dev")});
  Write({orders_.Owner("account_admin"), role(2002)});
  EXPECT_THAT(Undo(Write({{role(0).key}})), HasSubstr("Reverted 1 key"));
}

TEST_F(Statements, TheSecondEntryOfARevokeWhichOnlySetsATimeIsNoConflict) {
  const auto user = [](const char* host, std::uint64_t year) {
    return Ops{{"__fd_users/default/u", StoredMessage({{2, host}, {12, Year(year)}})}};
  };
  Write(user("old", 2001));
  const std::string change = Write(user("new", 2002));
  Write(user("new", 2003));
  EXPECT_THAT(Undo(change), HasSubstr("Reverted 1 key"));
}

TEST_F(Statements, AStatementThatSpansAFullBackupIsReplayedFromTheOneBefore) {
  Write(orders_.Lock());
  Write(orders_.Commit(0));
  const std::string files = Write({{orders_.file_key()}});
  Write(orders_.Unlock());
  past.WriteWholeArchive({past.last() - 2});
  Brief({"--table", "sales.orders", "--since", files});
  EXPECT_THAT(past.errors(), HasSubstr("run `databend-metactl undo " + files + "`"));
  EXPECT_THAT(Undo(files), HasSubstr("Reverted 2 keys"));
}

TEST_F(Statements, ASearchForDeletionsFindsTheOneDeleteAndItsAdviceIsTimeTravelOnceTheTableIsWritten) {
  const std::string deletion = Delete(2);
  for (int i = 0; i < 3; ++i) Write(orders_.Commit(orders_.rows + 1));
  const std::string line = deletion + " table sales.orders DELETE rows 5 -> 2 SQL user alice, query q7-1";
  EXPECT_EQ(Brief({"--table", "sales.orders", "--deleted"}), Arguments{line});
  EXPECT_EQ(Brief({"--since", since_}).size(), 4U);
  EXPECT_THAT(past.errors(), HasSubstr(kTimeTravel));
  EXPECT_THAT(past.errors(), Not(HasSubstr("databend-metactl undo")));
  const std::string output = Undo({.entries = deletion, .json = true});
  const auto refusal = nlohmann::json::parse(output.substr(0, output.find('\n')));
  EXPECT_EQ(refusal.at("error"), "conflict");
  EXPECT_EQ(refusal.at("keys"), Arguments{"__fd_table_by_id/7"});
  EXPECT_EQ(refusal.at("sql"), Arguments{kTimeTravel});
}

TEST_F(Statements, LocksAreListedOnlyForAKeyOrAPrefix) {
  Delete(2);
  past.WriteWholeArchive();
  EXPECT_EQ(past.Run({"history", "--table", "orders", "--since", since_}).value().size(), 1U);
  EXPECT_EQ(past.Run({"history", "--table", "orders", "--prefix", "", "--since", since_}).value().size(), 3U);
}

TEST_F(Statements, AReplacedTableCountsAsDeletedWithItsRowsEvenIfItsRecordIsNotWritten) {
  const std::string replacement = Write(Table{8, "orders", 1}.Create(orders_.own_id()));
  EXPECT_EQ(Brief({"--deleted"}), Arguments{replacement + " table sales.orders CREATE OR REPLACE TABLE rows 5 -> 1"});
}

TEST_F(Statements, HistoryAdvisesNoCommandThatAlsoChangesAnotherTable) {
  Table other{8, "other"};
  Write(other.Create());
  Write({orders_.Commit(0).front(), other.Commit(9).front()});
  Brief({"--table", "sales.orders"});
  EXPECT_THAT(past.errors(), HasSubstr("has also changed table sales.other"));
  EXPECT_THAT(past.errors(), HasSubstr(kTimeTravel));
  EXPECT_THAT(past.errors(), Not(HasSubstr("databend-metactl undo")));
  Brief({"--database", "sales"});
  EXPECT_THAT(past.errors(), HasSubstr("databend-metactl undo"));
}

TEST_F(Statements, AnUndoneDropGoesBehindItsDroppedNamesakeInTheIdList) {
  const std::string drop = DropWithOwner(orders_);
  Table namesake{8, "orders"};
  Write(namesake.Create(orders_.own_id()));
  EXPECT_THAT(Undo(drop), HasSubstr("ALTER TABLE sales.orders RENAME TO orders_new"));
  Write(namesake.Drop());
  EXPECT_THAT(Undo(drop), HasSubstr("Reverted 4 keys"));
  EXPECT_EQ(Get(orders_.list_key()), IdList(namesake.own_id() + orders_.own_id()));
}

TEST_F(Statements, AnUndoThatWouldGiveATableTwoNamesOrLeaveANameToADroppedOneIsRefused) {
  const std::string drop = Write(orders_.Drop());
  const std::string undrop = Write(orders_.Undrop());
  const Table renamed{7, "renamed"};
  Write({{orders_.name_key()},
         {orders_.list_key(), IdList("")},
         renamed.Name(),
         renamed.OwnName(),
         {renamed.list_key(), IdList(renamed.own_id())}});
  EXPECT_THAT(Undo(drop), HasSubstr("whose name is __fd_table/1/renamed"));
  EXPECT_THAT(Undo(undrop), HasSubstr("__fd_table/1/renamed names __fd_table_by_id/7, which is dropped"));
}

TEST_F(Statements, APartOfADropThatLeavesItsRecordsInDisagreementIsRefused) {
  const std::string drop = DropWithOwner(orders_);
  const auto undo_only = [&](const char* prefix) { return Undo({.entries = drop, .filter = {.prefix = prefix}}); };
  EXPECT_THAT(undo_only("__fd_table/"), HasSubstr("which is dropped"));
  EXPECT_THAT(undo_only("__fd_table_by_id/"), HasSubstr("does not name it"));
}

TEST_F(Statements, AnOwnerDoesNotComeBackWithoutItsRole) {
  const Op role{"__fd_roles/default/dev", StoredMessage({{1, "dev"}})};
  Write({role});
  Write({orders_.Owner("dev")});
  const std::string drop = DropWithOwner(orders_);
  const std::string role_drop = Write({{role.key}});
  EXPECT_THAT(Undo(drop), HasSubstr("needs __fd_roles/default/dev, which is deleted"));
  EXPECT_THAT(Undo(role_drop), HasSubstr("Reverted 1 key"));
  EXPECT_THAT(Undo(drop), HasSubstr("Reverted 3 keys"));
}

TEST_F(Statements, CopiedFilesDoNotComeBackWithoutTheirTable) {
  const std::string files = Write({{orders_.file_key()}});
  Write({{orders_.Key("table_by_id")}});
  EXPECT_THAT(Undo(files), HasSubstr("needs __fd_table_by_id/7, which is deleted"));
}

TEST_F(Statements, OnlyAVacuumThatHasPassedTheOldSnapshotRefusesTheUndo) {
  const auto vacuum = [](std::uint64_t year) { return Ops{{"__fd_table_lvt/7", StoredMessage({{1, Year(year)}})}}; };
  const std::string deletion = Delete(2);
  EXPECT_THAT(Undo({.entries = deletion}, vacuum(2003)), HasSubstr("has changed one of its keys meanwhile"));
  EXPECT_THAT(Undo(deletion), HasSubstr("a vacuum has begun on its snapshots before 2003"));
  Write(vacuum(2002));
  EXPECT_THAT(Undo(deletion), HasSubstr("Reverted 1 key"));
}

TEST_F(Statements, OnlyAWatermarkOfItsTenantThatHasPassedADropRefusesTheUndo) {
  const auto vacuum = [this](const std::string& tenant, std::uint64_t year) {
    Write({{"__fd_vacuum_watermark_ts/" + tenant, StoredMessage({{1, Year(year)}})}});
  };
  const std::string drop = DropWithOwner(orders_);
  vacuum("default", 2003);
  EXPECT_THAT(Undo(drop), HasSubstr("a vacuum has begun on all that was dropped until 2003"));
  vacuum("default", 2001);
  vacuum("other", 2003);
  EXPECT_THAT(Undo(drop), HasSubstr("Reverted 3 keys"));
}

TEST_F(Statements, ATableThatAVacuumHasRemovedStaysAwayButOneThatAnUndoHasRemovedComesBack) {
  const std::string creation = Write(Table{8, "fresh"}.Create());
  EXPECT_THAT(Undo(creation), HasSubstr("Reverted 4 keys"));
  EXPECT_THAT(Undo({.filter = {.query = "undo-" + creation}}), HasSubstr("Reverted 4 keys"));
  DropWithOwner(orders_);
  const std::string vacuum = Write({{orders_.Key("table_by_id")}, {orders_.list_key()}});
  EXPECT_THAT(Undo(vacuum), HasSubstr("a vacuum has removed the table"));
}

TEST_F(Statements, HistoryDescribesItsReplayOnlyIfThatIsSlow) {
  Brief({"--deleted"});
  EXPECT_EQ(past.errors(), "Statements: 0\n");
  past.SlowDown();
  Brief({"--deleted"});
  EXPECT_THAT(past.errors(), HasSubstr("Full backup: "));
  EXPECT_THAT(past.errors(), EndsWith("Statements: 0\n"));
}

}  // namespace
}  // namespace metasrv::ctl::statement_testing
