#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <map>
#include <nlohmann/json.hpp>
#include <ranges>
#include <sstream>
#include <string>
#include <vector>

#include "sm/cascade_keys.h"
#include "sm/operation_traits.h"
#include "sm/operations.h"
#include "tests/ctl/recorded_history.h"
#include "tests/ctl/stored_message.h"

namespace metasrv::ctl::history_testing {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

std::optional<meta::SeqV> Find(const Records& records, const std::string& key) {
  return records.contains(key) ? std::optional(records.at(key)) : std::nullopt;
}

std::string Describe(const std::optional<meta::SeqV>& record) {
  return record ? std::to_string(record->seq()) + ":" + record->data() : "absent";
}

std::string DescribeJson(const nlohmann::json& record) {
  if (record.is_null()) return "absent";
  const auto bytes = record["data"].get<std::vector<unsigned char>>();
  return record["seq"].dump() + ":" + std::string(bytes.begin(), bytes.end());
}

std::vector<std::string> DescribeRows(const Lines& rows) {
  std::vector<std::string> texts;
  for (const nlohmann::json& row : rows) {
    texts.push_back((row.contains("index") ? row["index"].dump() + " " : "") + row["key"].get<std::string>() + " " +
                    DescribeJson(row["old"]) + " " + DescribeJson(row["new"]));
  }
  return texts;
}

bool IsListed(const std::string& key, const std::string& prefix) {
  return key.starts_with(prefix) && (!sm::ParseLinkKey(key) || prefix.starts_with("__fd_cascade"));
}

RC_GTEST_PROP(RandomHistory, GetAtEqualsTheModel, ()) {
  RecordedHistory past;
  past.AddAnyCommands();
  past.WriteAnySource();
  const auto [point, records] = past.AnyPoint();
  const std::string key = *testing::AnyKey();
  const auto lines = past.Run({"get", "--key", key, "--at", point});
  RC_LOG() << past.errors();
  RC_ASSERT(DescribeJson(lines.value().at(0)) == Describe(Find(records, key)));
}

RC_GTEST_PROP(RandomHistory, DiffEqualsTheModel, ()) {
  RecordedHistory past;
  past.AddAnyCommands();
  past.WriteAnySource();
  const auto [from, before] = past.AnyPoint();
  const auto [to, after] = past.AnyPoint();
  const std::string prefix = *testing::AnyPrefix();
  Records all = before;
  all.insert(after.begin(), after.end());
  std::vector<std::string> expected;
  for (const auto& [key, record] : all) {
    if (!IsListed(key, prefix) || sim::SameRecord(Find(before, key), Find(after, key))) continue;
    expected.push_back(key + " " + Describe(Find(before, key)) + " " + Describe(Find(after, key)));
  }
  const auto lines = past.Run({"diff", "--from", from, "--to", to, "--prefix", prefix});
  RC_LOG() << past.errors();
  RC_ASSERT(DescribeRows(lines.value()) == expected);
}

TEST(Diff, GoesBackFromTheStateOfABackupToAnEarlierTime) {
  RecordedHistory past;
  for (const std::uint64_t second : {1, 2}) {
    pb::Command command;
    command.set_time_ms(testing::kT0 + second * 1000);
    command.mutable_upsert_kv()->set_key("key" + std::to_string(second));
    command.mutable_upsert_kv()->mutable_seq()->mutable_any();
    command.mutable_upsert_kv()->mutable_value()->set_update("value");
    past.Add(command);
  }
  past.WriteBackup(0, past.last());
  const auto lines = past.Run({"diff", "--from", "@1700000002", "--to", "@1700000001"});
  ASSERT_TRUE(lines) << past.errors();
  ASSERT_EQ(lines->size(), 1U);
  EXPECT_EQ(lines->front().at("key"), "key2");
}

RC_GTEST_PROP(RandomHistory, HistoryListsTheChangesOfTheModel, ()) {
  RecordedHistory past;
  past.AddAnyCommands();
  past.WriteAnySource();
  const std::size_t since = Between(0, past.last());
  const std::size_t until = Between(std::max<std::size_t>(since, 1), past.last());
  const std::string prefix = *testing::AnyPrefix();
  std::vector<std::string> expected;
  for (std::size_t index = since; index <= until; ++index) {
    for (const auto& [key, before, after] : past.step(index).changes) {
      if (!IsListed(key, prefix)) continue;
      expected.push_back(std::to_string(index) + " " + key + " " + Describe(before) + " " + Describe(after));
    }
  }
  const auto lines =
      past.Run({"history", "--prefix", prefix, "--since", std::to_string(since), "--until", std::to_string(until)});
  RC_LOG() << past.errors();
  RC_ASSERT(DescribeRows(lines.value()) == expected);
}

using Values = std::map<std::string, std::pair<std::string, std::uint64_t>>;

Values ValuesAndExpiries(const sim::Model& model, std::uint64_t now_ms) {
  Values values;
  for (const meta::StreamItem& item : model.List("", now_ms)) {
    values[item.key()] = {item.value().data(), sim::ModelExpiryMillis(item.value())};
  }
  return values;
}

// Undoes the entries from `first` to the end of the log, and returns the resulting model state.
sim::Model UndoToTheEnd(RecordedHistory& past, std::size_t first, std::uint64_t now_ms) {
  ModelCluster live(past.step(past.last()).model, now_ms);
  const auto done = past.Undo({.entries = std::to_string(first) + "..", .apply = true}, live);
  CHECK(done || done.error().contains("has changed no key"));
  return live.model;
}

bool HasOwners(const RecordedHistory& past) {
  return std::ranges::any_of(std::views::iota(std::size_t{0}, past.last() + 1), [&past](std::size_t index) {
    return std::ranges::any_of(past.step(index).changes, [](const sim::ModelChange& change) {
      return change.after && change.after->meta().has_cascade_id();
    });
  });
}

bool Increments(const pb::Command& command, const std::string& key) {
  return sm::AnyOperation(command, [&](const meta::TxnOp& operation) {
    return (operation.has_fetch_increase_u64() && operation.fetch_increase_u64().key() == key) ||
           (operation.has_put_sequential() && operation.put_sequential().sequence_key() == key);
  });
}

RC_GTEST_PROP(RandomHistory, UndoOfTheLastEntriesRevivesNoLeaseLowersNoCounterAndRestoresEveryOtherValue, ()) {
  RecordedHistory past;
  past.AddAnyCommands();
  RC_PRE(!HasOwners(past));  // cascade_history_test.cc has the property for those
  past.WriteAnySource();
  const std::size_t first = Between(2, past.last());
  const std::uint64_t now_ms = past.step(past.last()).time_ms + Between(0, 70);
  const sim::Model& before = past.step(past.last()).model;
  const sim::Model after = UndoToTheEnd(past, first, now_ms);

  const auto expires = [](const auto& record) { return record && record->meta().has_expire_at(); };
  const auto number = [](const auto& record) { return record ? sm::ParseJsonU64(record->data()) : 0; };
  Values expected = ValuesAndExpiries(past.step(first - 1).model, now_ms);
  Values actual = ValuesAndExpiries(after, now_ms);
  for (std::size_t index = first; index <= past.last(); ++index) {
    for (const sim::ModelChange& change : past.step(index).changes) {
      const auto live = before.Get(change.key, now_ms);
      const auto undone = after.Get(change.key, now_ms);
      const bool is_counter = Increments(past.step(index).command, change.key);
      if (expires(undone)) RC_ASSERT(sim::SameRecord(live, undone));
      if (is_counter && change.after) RC_ASSERT(number(undone) >= number(live));
      if (!is_counter && !expires(change.before) && !expires(change.after)) continue;
      expected.erase(change.key);
      actual.erase(change.key);
    }
  }
  RC_ASSERT(actual == expected);
}

pb::Command DeleteAt(std::uint64_t time_ms, const std::string& key) {
  pb::Command command;
  command.set_time_ms(time_ms);
  command.mutable_transaction()->add_if_then()->mutable_delete_()->set_key(key);
  return command;
}

Arguments KeysIn(const UndoPlan& plan) {
  const auto keys = std::views::keys(plan.keys);
  return {keys.begin(), keys.end()};
}

// In this fixture, entries 2 and 3 set the keys "a" and "b" to "old".
class Undoing : public ::testing::Test {
 protected:
  Undoing() {
    for (const char* key : {"a", "b"}) Write("setup", key, "old");
  }

  void Write(const std::string& query, const std::string& key, const std::string& value,
             const std::string& address = "10.0.0.1:5") {
    pb::Command command = archive::PutAt(1000, key, value);
    command.mutable_origin()->set_query_id(query);
    command.mutable_origin()->set_address(address);
    past_.Add(command);
  }

  std::expected<UndoPlan, std::string> Plan(const std::string& entries, const UndoFilter& filter = {},
                                            const UndoPlan::Limits& limits = {}) {
    past_.WriteWholeArchive();
    return past_.PlanUndo(entries, filter, limits);
  }

  // Returns the undo status of key "a" if its live value is `value`.
  static KeyUndo::Status StatusWith(const UndoPlan& plan, const std::string& value) {
    meta::SeqV live;
    live.set_data(value);
    return plan.keys.at("a").StatusIn(&live, WallMillis(2000));
  }

  RecordedHistory past_;
};

TEST_F(Undoing, AQueryRevertsItsNetEffectAndNoOtherWrite) {
  Write("q", "a", "first");
  Write("other", "b", "wanted");
  Write("q", "a", "second");
  const UndoPlan plan = Plan("", {.query = "q"}).value();
  EXPECT_EQ(plan.keys.size(), 1U);
  EXPECT_EQ(plan.keys.at("a").old->data(), "old");
  EXPECT_EQ(StatusWith(plan, "second"), KeyUndo::Status::kPending);
  EXPECT_EQ(StatusWith(plan, "old"), KeyUndo::Status::kReverted);
  EXPECT_EQ(StatusWith(plan, "first"), KeyUndo::Status::kConflict);
}

TEST_F(Undoing, AKeyThatWasChangedAndChangedBackIsNoConflict) {
  for (const char* value : {"mistake", "later", "mistake"}) Write("", "a", value);
  EXPECT_EQ(StatusWith(Plan("4").value(), "mistake"), KeyUndo::Status::kPending);
}

TEST_F(Undoing, AWriteOfAnotherClientBetweenTwoOfTheStatementIsAConflict) {
  Write("q", "a", "first");
  Write("other", "a", "wanted");
  Write("q", "a", "second");
  const UndoPlan plan = Plan("", {.query = "q"}).value();
  EXPECT_EQ(StatusWith(plan, "second"), KeyUndo::Status::kConflict);
  EXPECT_EQ(plan.keys.at("a").later, LogIndex(5));
}

TEST_F(Undoing, ARangeTakesOnlyTheClientAndThePrefixOfItsFilter) {
  Write("", "a", "mistake");
  Write("", "b", "wanted", "10.0.0.10:5");
  EXPECT_EQ(Plan("4..5", {.client = "10.0.0.1"}).value().keys.begin()->first, "a");
  EXPECT_EQ(Plan("4..5", {.client = "10.0.0.1"}).value().keys.size(), 1U);
  EXPECT_EQ(Plan("4..5", {.prefix = "b"}).value().keys.begin()->first, "b");
  EXPECT_THAT(Plan("4..5", {.login = "nobody"}).error(), HasSubstr("has changed no key"));
}

TEST_F(Undoing, ThePlanForOneEntryHasAllEntriesWithItsQueryIdAlsoBeforeAFullBackup) {
  Write("q", "a", "1");
  Write("", "c", "1");
  Write("q", "b", "1");
  past_.WriteWholeArchive({5});
  for (const char* entry : {"4", "6"}) EXPECT_THAT(KeysIn(Plan(entry).value()), ElementsAre("a", "b"));
  EXPECT_THAT(KeysIn(Plan("6..6").value()), ElementsAre("b"));
}

TEST_F(Undoing, ADropWithoutQueryIdIsGroupedWithItsOwnershipAndWithNoOtherWrite) {
  const std::string owner = "__fd_object_owners/t/table-by-id/7";
  for (const char* key : {"__fd_table_by_id/7", "__fd_table_by_id/8"})
    Write("setup", key, StoredMessage({{22, "empty"}}));
  Write("setup", owner, StoredMessage({{1, "dev"}}));
  Write("", "__fd_table_by_id/7", StoredMessage({{22, "one row"}}));
  Write("", "__fd_table_by_id/7", StoredMessage({{22, "one row"}, {24, "2027"}}));  // entry 8
  Write("", "__fd_table_by_id/8", StoredMessage({{22, "one row"}}));
  past_.Add(DeleteAt(1000, owner));
  for (const char* entry : {"8", "10"}) {
    const UndoPlan plan = Plan(entry).value();
    EXPECT_THAT(KeysIn(plan), ElementsAre(owner, "__fd_table_by_id/7"));
    EXPECT_THAT(plan.keys.at("__fd_table_by_id/7").old->data(), HasSubstr("one row"));
  }
  EXPECT_THAT(KeysIn(Plan("9").value()), ElementsAre("__fd_table_by_id/8"));
  EXPECT_THAT(KeysIn(Plan("8..8").value()), ElementsAre("__fd_table_by_id/7"));
}

TEST_F(Undoing, ADroppedRoleIsGroupedWithWhatItLeftToTheAdministrator) {
  const std::string owners = "__fd_object_owners/t/table-by-id/";
  Write("setup", "__fd_roles/t/dev", StoredMessage({{1, "dev"}}));
  for (const char* id : {"7", "8"}) Write("setup", owners + id, StoredMessage({{1, "dev"}}));
  Write("", owners + "7", StoredMessage({{1, "ops"}}));
  Write("", owners + "8", StoredMessage({{1, "account_admin"}}));
  past_.Add(DeleteAt(1000, "__fd_roles/t/dev"));
  EXPECT_THAT(KeysIn(Plan("9").value()), ElementsAre(owners + "8", "__fd_roles/t/dev"));
}

TEST_F(Undoing, AnObjectThatWasDroppedTwiceIsGroupedOnlyWithItsOwnDrop) {
  const std::string owner = "__fd_object_owners/t/udf-by-name/f";
  for (const char* version : {"first", "second"}) {
    for (const std::string& key : {std::string("__fd_udfs/t/f"), owner}) Write("", key, version);
    for (const std::string& key : {std::string("__fd_udfs/t/f"), owner}) past_.Add(DeleteAt(1000, key));
  }
  const UndoPlan plan = Plan("10").value();
  EXPECT_EQ(plan.entry_count, 2U);
  EXPECT_EQ(plan.keys.at(owner).old->data(), "second");
}

// Returns the entry of each full backup that a replay has loaded.
Arguments LoadedBackups(const RecordedHistory& past) {
  Arguments entries;
  std::istringstream errors(past.errors());
  for (std::string line; std::getline(errors, line);) {
    const std::size_t begin = line.find("entry ");
    if (line.contains("Full backup:")) entries.push_back(line.substr(begin, line.find_first_of(");", begin) - begin));
  }
  return entries;
}

TEST_F(Undoing, AQueryIsReplayedFromTheLastFullBackupBeforeIt) {
  for (const char* query : {"earlier", "earlier", "q", "later", "q", "later"})
    Write(query, std::string("k/") + query, std::to_string(past_.last()));
  past_.WriteWholeArchive({4, 5, 7});
  const UndoPlan plan = past_.PlanUndo("", {.query = "q"}).value();
  EXPECT_EQ(plan.entry_count, 2U);
  EXPECT_EQ(plan.keys.at("k/q").old, nullptr);
  EXPECT_THAT(past_.PlanUndo("", {.query = "unknown"}).error(), HasSubstr("has changed no key"));
  EXPECT_THAT(LoadedBackups(past_), ElementsAre("entry 5", "entry 7"));
}

TEST_F(Undoing, ADiffLoadsASecondFullBackupOnlyIfOneLiesBetweenItsPoints) {
  for (const char* key : {"c", "d", "e"}) Write("q", key, "1");
  past_.WriteWholeArchive({6});
  past_.SlowDown();
  EXPECT_EQ(past_.Run({"diff", "--from", "3", "--to", "5"}).value().size(), 2U);
  EXPECT_THAT(LoadedBackups(past_), ElementsAre("entry 1"));
  EXPECT_EQ(past_.Run({"diff", "--from", "3"}).value().size(), 3U);
  EXPECT_THAT(LoadedBackups(past_), ElementsAre("entry 1", "entry 1", "entry 6"));
}

TEST_F(Undoing, AKeySpaceOfALaterDatabendIsRefused) {
  Write("q", "a", "1");
  Write("q", "__fd_never_seen/t/x", "1");
  EXPECT_THAT(Plan("4..5").error(), HasSubstr("does not know Databend's key __fd_never_seen/t/x"));
}

// In this fixture, the tenants `default` and `acme` each have a table sales.orders, and entry 10 renames the first.
class NamedTables : public Undoing {
 protected:
  NamedTables() {
    Write("", "__fd_database_id_to_name/1", StoredMessage({{1, "default"}, {2, "sales"}}));
    Write("", "__fd_database_id_to_name/2", StoredMessage({{1, "acme"}, {2, "sales"}}));
    Write("", "__fd_table_id_to_name/7", "\x08\x01" + StoredMessage({{2, "orders"}}));
    Write("", "__fd_table_id_to_name/8", "\x08\x02" + StoredMessage({{2, "orders"}}));
    Write("", "__fd_table_by_id/7", "before");
    Write("", "__fd_table_by_id/8", "other tenant");
    Write("", "__fd_table_id_to_name/7", "\x08\x01" + StoredMessage({{2, "old"}}));
    Write("", "__fd_table_by_id/7", "after");
    past_.Add(DeleteAt(1000, "__fd_table_by_id/7"));
    past_.WriteWholeArchive();
  }

  // Returns "INDEX OBJECT" for each line.
  Arguments Objects(const Arguments& arguments) {
    Arguments texts;
    for (const nlohmann::json& row : past_.Run(arguments).value_or(Lines()))
      texts.push_back(std::to_string(row.value("index", 0)) + " " + row["object"]["text"].get<std::string>());
    return texts;
  }
};

TEST_F(NamedTables, HistoryShowsAndSelectsTheNameOfTheMoment) {
  EXPECT_THAT(Objects({"history", "__fd_table_by_id/7"}),
              ElementsAre("8 table sales.orders", "11 table sales.old", "12 table sales.old"));
  EXPECT_THAT(Objects({"history", "--table", "sales.orders", "--since", "8"}),
              ElementsAre("8 table sales.orders", "9 table sales.orders of tenant acme"));
  EXPECT_THAT(Objects({"history", "--database", "sales", "--tenant", "acme", "--since", "8"}),
              ElementsAre("9 table sales.orders of tenant acme"));
}

TEST_F(NamedTables, AnUpdateThatCannotBeDecodedCountsAsADeletionAndSaysSo) {
  EXPECT_THAT(Objects({"history", "--deleted"}), ElementsAre("11 table sales.old", "12 table sales.old"));
  for (const Arguments& arguments : {Arguments{"history", "--deleted"}, {"diff", "--from", "10", "--to", "11"}})
    EXPECT_THAT(past_.Run(arguments).value().at(0).value("undecoded", ""), HasSubstr("new value cannot be decoded"));
}

TEST_F(Undoing, AFilterByNameListsWhatAnUndecodableNameLeavesOpen) {
  Write("", "__fd_table_id_to_name/7", "\x0f?");
  Write("", "__fd_table_by_id/7", "1");
  Write("", "__fd_object_owners/t/udf-by-name/f", "\x0f?");
  past_.WriteWholeArchive();
  const auto notes = [this](const Arguments& arguments) {
    Arguments texts;
    for (const nlohmann::json& row : past_.Run(arguments).value_or(Lines()))
      texts.push_back(row.value("undecoded", ""));
    return texts;
  };
  const auto blames_name = HasSubstr("because __fd_table_id_to_name/7 cannot be decoded");
  for (const char* flag : {"--table", "--database", "--tenant"}) {
    EXPECT_THAT(notes({"history", flag, "sales", "--since", "5"}), ElementsAre(blames_name)) << flag;
    EXPECT_THAT(notes({"diff", flag, "sales", "--from", "4"}), ElementsAre(blames_name)) << flag;
  }
  EXPECT_THAT(notes({"history", "--role", "dev"}), ElementsAre(HasSubstr("udf-by-name/f cannot be decoded")));
  EXPECT_THAT(notes({"history", "--sql-user", "alice"}), ElementsAre());
  EXPECT_THAT(past_.PlanUndo("5..5", {.object = {kTableKind, "sales"}}).error(), blames_name);
}

TEST_F(NamedTables, DiffSelectsByTheNameOnEitherSide) {
  EXPECT_THAT(Objects({"diff", "--from", "9", "--table", "orders"}),
              ElementsAre("0 table sales.orders", "0 table sales.old"));
}

TEST_F(NamedTables, UndoRefusesANameThatFitsTwoObjects) {
  EXPECT_THAT(past_.PlanUndo("8..9", {.object = {kTableKind, "sales.orders"}}).error(), HasSubstr("add --tenant"));
  EXPECT_THAT(KeysIn(past_.PlanUndo("8..9", {.object = {kTableKind, "sales.orders", "acme"}}).value()),
              ElementsAre("__fd_table_by_id/8"));
}

TEST_F(Undoing, SkipsIdGenerators) {
  Write("q", "__fd_id_gen/table_id", "1");
  Write("q", "__fd_table_by_id/7", "meta");
  EXPECT_THAT(Plan("4").error(), HasSubstr("only locks, leases and id generators"));
  EXPECT_THAT(KeysIn(Plan("", {.query = "q"}).value()), ElementsAre("__fd_table_by_id/7"));
}

TEST_F(Undoing, ThePlanForADatabaseListsTheTablesThatOthersHaveCreatedInIt) {
  Write("q", "__fd_database_by_id/7", "meta");
  Write("q", "__fd_table/7/own", "8");
  Write("job", "__fd_table/7/sales", "9");
  Write("job", "__fd_table/70/other", "10");
  const UndoPlan plan = Plan("", {.query = "q"}).value();
  ASSERT_EQ(plan.dependents.size(), 1U);
  EXPECT_EQ(plan.dependents[0].key, "__fd_table/7/sales");
  EXPECT_EQ(plan.dependents[0].entry.index, LogIndex(6));
  EXPECT_TRUE(Plan("4..6").value().dependents.empty());
}

TEST_F(Undoing, ADatabaseThatWasWrittenAfterTheEndOfTheHistoryIsAConflict) {
  Write("q", "__fd_database_by_id/7", "meta");
  const KeyUndo undo = Plan("4").value().keys.at("__fd_database_by_id/7");
  meta::SeqV live = *undo.written;
  EXPECT_EQ(undo.StatusIn(&live, WallMillis()), KeyUndo::Status::kPending);
  live.set_seq(live.seq() + 1);
  EXPECT_EQ(undo.StatusIn(&live, WallMillis()), KeyUndo::Status::kConflict);
}

TEST_F(Undoing, ACounterThatWasResetGetsTheLastValueThatItHasIssued) {
  const std::string key = "__fd_sequence_storage/t/s";
  Write("setup", key, "5");
  for (const char* value : {"9", "1"}) Write("q", key, value);
  EXPECT_EQ(Plan("", {.query = "q"}).value().keys.at(key).old->data(), "9");
}

TEST_F(Undoing, WarnsIfALaterEntryWroteTheSameValue) {
  for (const char* query : {"q", "other"}) Write(query, "a", "same");
  EXPECT_THAT(Plan("4").value().warnings.at("a"), HasSubstr("entry 5 has written this key"));
}

TEST_F(Undoing, APlanThatDoesNotFitIntoMemoryIsRefused) {
  Write("q", "a", std::string(5000, 'x'));
  EXPECT_THAT(Plan("4", {}, {WallMillis(), 4000}).error(), HasSubstr("Undo it in parts"));
}

std::string PutOp(const std::string& key, const std::string& value, std::uint64_t ttl_ms = 0) {
  return "if_then { put { key: '" + key + "' value: '" + value + "'" +
         (ttl_ms == 0 ? "" : " ttl_ms: " + std::to_string(ttl_ms)) + " } }";
}

std::string DeleteOp(const std::string& key) { return "if_then { delete { key: '" + key + "' } }"; }

std::string IncrementOp(const std::string& key, int delta) {
  return "if_then { fetch_increase_u64 { key: '" + key + "' delta: " + std::to_string(delta) + " } }";
}

// Applies the transactions of `setup` and then those of `mistake`, all in protobuf text format, and undoes `mistake`.
// Returns the changes that the undo makes, as "key=value" or "key absent".
std::vector<std::string> ChangesOfUndo(const Arguments& setup, const Arguments& mistake) {
  RecordedHistory past;
  std::uint64_t now_ms = testing::kT0;
  for (const Arguments& transactions : {setup, mistake}) {
    for (const std::string& text : transactions) {
      pb::Command command;
      command.set_time_ms(++now_ms);
      CHECK(google::protobuf::TextFormat::ParseFromString(text, command.mutable_transaction()));
      past.Add(command);
    }
  }
  past.WriteWholeArchive();
  const Values before = ValuesAndExpiries(past.step(past.last()).model, now_ms);
  const Values after = ValuesAndExpiries(UndoToTheEnd(past, 2 + setup.size(), now_ms), now_ms);
  std::vector<std::string> changes;
  for (const auto& [key, value] : after) {
    if (!before.contains(key) || before.at(key) != value) changes.push_back(key + "=" + value.first);
  }
  for (const auto& [key, value] : before) {
    if (!after.contains(key)) changes.push_back(key + " absent");
  }
  return changes;
}

constexpr std::uint64_t kHourMs = 3'600'000;

TEST(UndoOfLeases, RevertsNoAcquisitionRenewalOrReleaseUnderAnyName) {
  for (const char* key : {"__fd_segment_claim/t/7/000", "t/history_log_transform/query_history/heartbeat",
                          "__fd_warehouses/v1/t/w", "__fd_never_seen/t/1", "app/leader", "leader"}) {
    const std::string lease = PutOp(key, "node", kHourMs);
    EXPECT_EQ(ChangesOfUndo({}, {lease, PutOp("a", "1")}), Arguments{"a absent"}) << key;
    EXPECT_EQ(ChangesOfUndo({lease}, {lease + PutOp("a", "1")}), Arguments{"a absent"}) << key;
    EXPECT_EQ(ChangesOfUndo({lease}, {DeleteOp(key) + PutOp("__fd_table_by_id/7", "1")}),
              Arguments{"__fd_table_by_id/7 absent"})
        << key;
  }
}

TEST(UndoOfLeases, RestoresAPermanentRecordThatWasGivenATimeToLive) {
  EXPECT_EQ(ChangesOfUndo({PutOp("a", "old")}, {PutOp("a", "new", kHourMs)}), Arguments{"a=old"});
}

TEST(UndoOfALoad, ForgetsItsCopiedFilesAndItsLabelSoThatTheLoadCanBeRepeated) {
  const std::string file = "__fd_table_copied_files/7/day/1.csv";
  const std::string commit = PutOp("__fd_table_by_id/7", "new") + PutOp(file, "etag", kHourMs) +
                             PutOp("daily/1", "\\001", kHourMs) + PutOp("load-1", "done", kHourMs) +
                             PutOp("_txn_id/1", "\\001", kHourMs) + PutOp("__fd_never_seen/t/1", "node", kHourMs);
  EXPECT_EQ(ChangesOfUndo({PutOp("__fd_table_by_id/7", "old")}, {commit}),
            (Arguments{"__fd_table_by_id/7=old", file + " absent", "daily/1 absent", "load-1 absent"}));
}

TEST(UndoOfALoad, RestoresCopiedFilesAndLabelsThatWereDeleted) {
  const std::string file = "__fd_table_copied_files/7/1.csv";
  EXPECT_EQ(ChangesOfUndo({PutOp(file, "etag", kHourMs), PutOp("label", "\\001", kHourMs)},
                          {DeleteOp(file), DeleteOp("label")}),
            (Arguments{file + "=etag", "label=\x01"}));
}

TEST(UndoOfCounters, KeepsTheGeneratorOfASequentialPutUnderAnyName) {
  for (const std::string key : {"__fd_segment_claim_seq", "never/seen"}) {
    const std::string put = "if_then { put_sequential { prefix: 'q/' sequence_key: '" + key + "' value: 'v' } }";
    EXPECT_EQ(ChangesOfUndo({}, {put}), Arguments{"q/" + sm::SequentialSuffix(0) + " absent"}) << key;
    EXPECT_EQ(ChangesOfUndo({put}, {put}), Arguments{"q/" + sm::SequentialSuffix(1) + " absent"}) << key;
  }
}

TEST(UndoOfCounters, NeverLowersANumberThatWasIncremented) {
  for (const std::string key : {"never/seen", "__fd_sequence_storage/t/s"}) {
    SCOPED_TRACE(key);
    const Arguments five = {PutOp(key, "5")};
    const std::string add = IncrementOp(key, 4);
    EXPECT_EQ(ChangesOfUndo({}, {add, add}), Arguments{});
    EXPECT_EQ(ChangesOfUndo(five, {add}), Arguments{});
    EXPECT_EQ(ChangesOfUndo(five, {add, DeleteOp(key)}), Arguments{key + "=9"});
    EXPECT_EQ(ChangesOfUndo(five, {add, PutOp(key, "1")}), Arguments{key + "=9"});
    EXPECT_EQ(ChangesOfUndo(five, {DeleteOp(key), add}), Arguments{key + "=5"});
    EXPECT_EQ(ChangesOfUndo(five, {DeleteOp(key), add, add}), Arguments{});
    EXPECT_EQ(ChangesOfUndo(five, {IncrementOp(key, -4)}), Arguments{key + "=5"});
  }
}

TEST(UndoOfCounters, RemovesANewCounterOnlyIfItBelongsToAnObject) {
  const auto create_and_use = [](const char* key) { return ChangesOfUndo({}, {PutOp(key, "1"), IncrementOp(key, 1)}); };
  EXPECT_EQ(create_and_use("__fd_sequence_storage/t/s"), Arguments{"__fd_sequence_storage/t/s absent"});
  EXPECT_EQ(create_and_use("never/seen"), Arguments{});
}

TEST(UndoOfCounters, RevertsANumberThatWasOnlyPut) {
  EXPECT_EQ(ChangesOfUndo({PutOp("__fd_table/1/t", "7")}, {PutOp("__fd_table/1/t", "8")}),
            Arguments{"__fd_table/1/t=7"});
}

TEST_F(Undoing, LaterWritesToItsLeasesAndGeneratorsAreNoConflictAndNoPartOfTheStatement) {
  const auto claim = [this] {
    pb::Command command = DeleteAt(1000, "absent");
    meta::PutSequential& put = *command.mutable_transaction()->add_if_then()->mutable_put_sequential();
    put.set_prefix("claim/");
    put.set_sequence_key("generator");
    put.set_ttl_ms(kHourMs);
    command.mutable_origin()->set_query_id("q");
    past_.Add(command);
  };
  claim();
  Write("q", "a", "mistake");
  claim();
  const UndoPlan plan = Plan("4..5").value();
  EXPECT_EQ(plan.keys.size(), 1U);
  EXPECT_EQ(plan.kept_writes, 2U);
  EXPECT_EQ(plan.later_count, 0U);
  EXPECT_THAT(KeysIn(Plan("5").value()), ElementsAre("a"));
}

TEST(PurgedBackup, HasRequestsBeforeItsStateAndChangesAfterIt) {
  RecordedHistory past;
  past.Add(archive::PutAt(1000, "k", "purged"));
  past.Add(archive::PutAt(2000, "k", "in the state"));
  past.Add(DeleteAt(3000, "k"));
  past.WriteBackup(3, 3);
  const Lines rows = past.Run({"history", "k"}).value();
  EXPECT_THAT(DescribeRows(rows), ::testing::ElementsAre("3 k absent null:in the state", "4 k 2:in the state absent"));
  EXPECT_EQ(rows.at(0)["change"], "put?");
  EXPECT_EQ(DescribeJson(past.Run({"get", "--key", "k", "--at", "@2.5"}).value().at(0)), "2:in the state");
  EXPECT_FALSE(past.Run({"get", "--key", "k", "--at", "@1.5"}));
  EXPECT_THAT(past.errors(), HasSubstr("the backup has no state at"));
  EXPECT_THAT(past.PlanUndo("3").error(), HasSubstr("the backup has no state at entry 2"));
  EXPECT_EQ(past.PlanUndo("4").value().keys.at("k").old->data(), "in the state");
}

}  // namespace
}  // namespace metasrv::ctl::history_testing
