// Tests `history`, `diff` and `undo` with owners, targets and links.

#include <absl/strings/str_split.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "common/join.h"
#include "sm/cascade_keys.h"
#include "tests/ctl/recorded_history.h"

namespace metasrv::ctl::history_testing {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

// Parses operations that are separated by ", ": "put KEY VALUE [TTL]", "delete KEY", "enable KEY" and
// "bind KEY VALUE OWNER [TTL]".
meta::TxnRequest TransactionOf(const std::string& text) {
  meta::TxnRequest transaction;
  for (const std::string& one : Arguments(absl::StrSplit(text, ", "))) {
    const Arguments words = absl::StrSplit(one, ' ');
    meta::TxnOp& operation = *transaction.add_if_then();
    if (words[0] == "delete") operation.mutable_delete_()->set_key(words[1]);
    if (words[0] == "enable") operation.mutable_enable_cascade()->mutable_owner()->set_key(words[1]);
    if (words[0] == "put") {
      operation.mutable_put()->set_key(words[1]);
      operation.mutable_put()->set_value(words[2]);
      if (words.size() > 3) operation.mutable_put()->set_ttl_ms(std::stoul(words[3]));
    }
    if (words[0] == "bind") {
      meta::PutCascadeKey& put = *operation.mutable_put_cascade_key();
      put.mutable_target()->set_key(words[1]);
      put.set_value(words[2]);
      put.mutable_owner()->set_key(words[3]);
      if (words.size() > 4) put.mutable_meta()->set_ttl_ms(std::stoul(words[4]));
    }
  }
  return transaction;
}

// Describes a state without seqs and ids: "key=value", with "*" for an owner, and ">OWNER" for a target.
std::string ShapeOf(const sim::Model& model) {
  const Records& records = model.state().records;
  std::map<std::uint64_t, std::string> owners;
  for (const auto& [key, record] : records) owners[record.meta().cascade_id()] = key;
  Arguments texts;
  for (const auto& [key, record] : records) {
    if (sm::IsReservedKey(key)) continue;
    const meta::KVMeta& meta = record.meta();
    texts.push_back(key + "=" + record.data() + (meta.has_cascade_id() ? "*" : "") +
                    (meta.has_owner_cascade_id() ? ">" + owners.at(meta.owner_cascade_id()) : ""));
  }
  return JoinTexts(texts, " ");
}

// A history with one transaction a second, from entry 2 on, and the running cluster at its end.
struct CascadePast {
  explicit CascadePast(const Arguments& transactions) {
    for (const std::string& text : transactions) {
      pb::Command command;
      command.set_time_ms(live.now_ms += 1000);
      command.mutable_origin()->set_address("10.0.0.1:5");
      *command.mutable_transaction() = TransactionOf(text);
      past.Add(command);
    }
    past.WriteWholeArchive();
    live.model = past.step(past.last()).model;
  }

  // Returns the output or the error.
  std::string Undo(const std::string& entries, UndoCommand command = {.apply = true}) {
    command.entries = entries;
    const auto done = past.Undo(command, live);
    return done ? *done : "Error: " + done.error();
  }

  // Returns "CHANGE KEY" for each line, with the owner that has taken the key along.
  Arguments Rows(const Arguments& arguments) {
    Arguments texts;
    for (const nlohmann::json& row : past.Run(arguments).value_or(Lines())) {
      texts.push_back(row.value("change", "") + " " + row.value("key", "") +
                      (row.contains("deleted_with") ? " with " + row["deleted_with"].value("key", "") : ""));
    }
    return texts;
  }

  [[nodiscard]] std::string shape() const { return ShapeOf(live.model); }
  [[nodiscard]] std::string ShapeAt(std::size_t index) const { return ShapeOf(past.step(index).model); }

  RecordedHistory past;
  ModelCluster live{{}, testing::kT0};
};

const std::string kTree = "put o x, enable o, bind a 1 o, enable a, bind b 2 a";

TEST(CascadeHistory, NamesTheOwnerThatTookATargetAlong) {
  CascadePast cluster({kTree, "delete o"});
  EXPECT_THAT(cluster.Rows({"history", "b"}), ElementsAre("create b", "delete b with a"));
  EXPECT_THAT(cluster.Rows({"history", "--deleted"}), ElementsAre("delete o", "delete a with o", "delete b with a"));
}

TEST(CascadeHistory, BlamesNoOwnerForATargetThatWasDeletedBeforeIt) {
  CascadePast cluster({kTree, "delete b, delete o"});
  EXPECT_THAT(cluster.Rows({"history", "b", "--deleted"}), ElementsAre("delete b"));
}

TEST(CascadeHistory, ListsLinksOnlyOnRequest) {
  CascadePast cluster({"put o x", "enable o, bind a 1 o"});
  EXPECT_THAT(cluster.Rows({"diff", "--from", "2"}), ElementsAre("create a", "update o"));
  EXPECT_THAT(cluster.past.errors(), HasSubstr("--prefix __fd_cascade/ lists them"));
  EXPECT_THAT(cluster.Rows({"history", "--prefix", "__fd_cascade/"}), ElementsAre("create __fd_cascade/2/a"));
  const nlohmann::json enabled = cluster.past.Run({"history", "o"}).value().at(1);
  EXPECT_EQ(enabled["new"]["cascade_id"], 2);
  EXPECT_EQ(enabled["fields"].dump(), R"([{"name":"cascade_id","new":"2","old":null}])");
}

TEST(CascadeHistory, BlamesNoClientForTheTargetsOfAnExpiredOwner) {
  CascadePast cluster({kTree + ", put o x 10", "put k 1"});
  const nlohmann::json row = cluster.past.Run({"history", "b", "--deleted"}).value().at(0);
  EXPECT_EQ(row["deleted_with"]["by_expiry"], true);
  EXPECT_TRUE(row["origin"].is_null());
  EXPECT_THAT(cluster.Undo("3"), HasSubstr("Reverted 1 key."));
  EXPECT_EQ(cluster.shape(), "");
}

TEST(CascadeHistory, ShowsWhatARequestedDeletionMayHaveTakenAlong) {
  CascadePast cluster({"put k 1", kTree, "delete o"});
  cluster.past.WriteBackup(3, 4);
  EXPECT_THAT(cluster.Rows({"history", "b"}), ElementsAre("put? b", "delete? b with a"));
}

TEST(CascadeUndo, RestoresOwnersTargetsAndBindingsOnce) {
  const std::string cycle = kTree + ", bind o x a";
  const std::pair<std::string, std::string> mistakes[] = {
      {kTree, "delete o"},
      {kTree, "delete a"},
      {kTree, "delete b, put b 2"},
      {kTree, "bind b 2 o"},
      {kTree, "enable b"},
      {kTree, "put o y, put b 3"},
      {kTree, "delete o, put o x"},
      {kTree, "delete o, put o x, enable o, bind c 3 o"},
      {kTree + ", put p y", "enable p, bind a 1 p"},
      {kTree + ", put p y", "bind p y a"},
      {kTree + ", put p y, enable p", "bind o x p, put a 2, put b 3"},
      {cycle, "delete a"},
      {"put k 1", cycle},
      {"put lease x 99000, enable lease, bind a 1 lease", "delete a"},
  };
  for (const auto& [setup, mistake] : mistakes) {
    SCOPED_TRACE(setup + "; " + mistake);
    CascadePast cluster({setup, mistake});
    EXPECT_THAT(cluster.Undo("3"), HasSubstr("Reverted"));
    EXPECT_EQ(cluster.shape(), cluster.ShapeAt(2));
    EXPECT_THAT(cluster.Undo("3"), HasSubstr("Nothing to do"));
  }
}

TEST(CascadeUndo, ThePlanShowsBindingsInsteadOfLinks) {
  CascadePast cluster({kTree, "delete a"});
  const std::string plan = cluster.Undo("3", {});
  EXPECT_THAT(plan,
              HasSubstr("create   a\n    note: becomes an owner, with a new id\n    note: becomes a target of o\n"));
  EXPECT_THAT(plan, HasSubstr("revert 2 keys"));
}

TEST(CascadeUndo, RestoresTheTargetsThatAMistakenExpiryHasTaken) {
  for (const char* mistake : {"put o x 10", "put lease x 10, enable lease, bind o x lease"}) {
    CascadePast cluster({kTree, mistake, "put k 1", "delete k"});
    EXPECT_THAT(cluster.Undo("3"), HasSubstr("Reverted 3 keys.")) << mistake;
    EXPECT_EQ(cluster.shape(), cluster.ShapeAt(2)) << mistake;
  }
}

TEST(CascadeUndo, WaitsForTheHistoryToHaveTheExpiryOfAnOwner) {
  CascadePast cluster({kTree, "put o x 10"});
  cluster.live.now_ms += 1000;
  EXPECT_THAT(cluster.Undo("3"), HasSubstr("o has expired, and the history does not have"));
}

TEST(CascadeUndo, RefusesWhatItCannotRestoreOrWouldTakeAlong) {
  const std::pair<Arguments, const char*> cases[] = {
      {{"put k 1", "put o x", "enable o, bind a 1 o"},
       "o must be deleted, which would take along targets that are to stay (1), such as a"},
      {{"put o x", "enable o", "bind a 1 o"}, "o must be deleted to remove a cascade id"},
      {{"put a 1", "put o x, put a 2", "enable o, bind a 2 o"}, "such as a"},
      {{kTree + ", put p y, enable p", "bind o x p"}, "such as a"},
      {{kTree, "delete b", "delete a"}, "b must be bound to a, but that owner is gone"},
      {{kTree, "delete b", "delete a, put a 1, enable a"}, "b must be bound to a, but that owner is gone"},
      {{"put lease x 99000, enable lease, bind a 1 lease", "delete lease"}, "a must be bound to lease"},
      {{kTree + ", put p y, enable p", "bind b 2 o", "bind b 2 p"}, "b: by entry 4"},
      {{"put k 1", "put __fd_cascade/7/k x"}, "clients can no longer write its key __fd_cascade/7/k"},
  };
  for (const auto& [transactions, error] : cases) {
    SCOPED_TRACE(JoinTexts(transactions, "; "));
    CascadePast cluster(transactions);
    EXPECT_THAT(cluster.Undo("3"), ::testing::AllOf(HasSubstr("Error: entry 3 cannot be undone"), HasSubstr(error)));
    EXPECT_EQ(cluster.shape(), cluster.ShapeAt(cluster.past.last()));
  }
}

TEST(CascadeUndo, KeepsALaterBindingThatTheEntriesHaveNotTouched) {
  CascadePast cluster({"put a 1", "put a 2", "put o x, enable o, bind a 2 o, enable a"});
  EXPECT_THAT(cluster.Undo("3"), HasSubstr("Reverted 1 key."));
  EXPECT_EQ(cluster.shape(), "a=1*>o o=x*");
}

TEST(CascadeUndo, RestoresAnOwnerAndItsTargetsInPartsByPrefix) {
  CascadePast cluster({kTree, "delete o"});
  EXPECT_THAT(cluster.Undo("3", {.filter = {.prefix = "a"}, .apply = true}), HasSubstr("that owner is gone"));
  for (const char* prefix : {"o", "a", "b"})
    EXPECT_THAT(cluster.Undo("3", {.filter = {.prefix = prefix}, .apply = true}), HasSubstr("Reverted 1 key."));
  EXPECT_THAT(cluster.past.errors(), HasSubstr("WARN: o: its targets outside the prefix do not come back, such as a"));
  EXPECT_EQ(cluster.shape(), cluster.ShapeAt(2));
}

TEST(CascadeUndo, ChangesNothingIfAClientGetsInBetween) {
  const std::pair<Arguments, std::string> races[] = {
      {{"put k 1", "put o x, enable o"}, "bind new 1 o"},
      {{"put k 1", "put o x, enable o, bind a 1 o"}, "delete a, bind new 1 o"},
      {{"put k 1", "put o x"}, "enable o, bind new 1 o"},
      {{kTree, "delete b, put k 1"}, "delete a, put a 1"},
  };
  for (const auto& [transactions, race] : races) {
    CascadePast cluster(transactions);
    std::string expected;
    cluster.live.before_transaction = [&](const meta::TxnRequest& request) {
      if (request.if_then().empty()) return CommandResult();
      cluster.live.Apply(TransactionOf(race));
      expected = cluster.shape();
      return CommandResult();
    };
    EXPECT_THAT(cluster.Undo("3"), HasSubstr("a client has changed one of its keys")) << race;
    EXPECT_EQ(cluster.shape(), expected) << race;
  }
}

TEST(CascadeUndo, NeedsTheFeatureOnlyForCascadeOperations) {
  CascadePast cluster({kTree, "delete b, put k 1", "put o y", "put p y, enable p"});
  cluster.live.before_transaction = [](const meta::TxnRequest& request) -> CommandResult {
    const auto is_cascade = [](const meta::TxnOp& one) {
      return one.has_enable_cascade() || one.has_put_cascade_key();
    };
    if (std::ranges::none_of(request.if_then(), is_cascade) && std::ranges::none_of(request.else_then(), is_cascade))
      return {};
    return std::unexpected("`cascade_key` is off");
  };
  EXPECT_THAT(cluster.Undo("3"), HasSubstr("`cascade_key` is off\nNothing was changed"));
  EXPECT_THAT(cluster.Undo("4..5"), HasSubstr("Reverted 2 keys."));
  EXPECT_EQ(cluster.shape(), cluster.ShapeAt(3));
}

// Each value is so large that a step has only one key, apart from the cycle.
TEST(CascadeUndo, GoesOnAfterEachInterruptedStep) {
  const std::string value(600'000, 'v');
  std::string create = "put z " + value + ", enable z";
  for (const char* pair : {"yz", "xy", "wy", "zy", "vw"})
    create += fmt::format(", bind {0} {1} {2}, enable {0}", pair[0], value, pair[1]);
  for (const Arguments& transactions : {Arguments{"put k 1", create}, {create, "delete z"}}) {
    for (const bool interrupts : {false, true}) {
      CascadePast cluster(transactions);
      int steps = 0;
      cluster.live.before_transaction = [&](const meta::TxnRequest& request) -> CommandResult {
        if (!request.if_then().empty() && ++steps % 2 == 0 && interrupts) return std::unexpected("lost");
        return {};
      };
      for (int run = 0; run < (interrupts ? 4 : 1); ++run) cluster.Undo("3", {.apply = true, .in_steps = true});
      EXPECT_EQ(steps, interrupts ? 7 : 4);
      EXPECT_TRUE(cluster.shape() == cluster.ShapeAt(2));
    }
  }
}

std::string AnyCascadeTransaction() {
  const auto key = [] { return std::string(1, static_cast<char>('a' + Between(0, 4))); };
  Arguments operations;
  for (std::size_t count = Between(1, 4); count > 0; --count) {
    const std::string target = key();
    const std::string owner = key();
    const std::string value = Between(0, 1) == 0 ? " x" : " y";
    const std::size_t kind = Between(0, 9);
    if (kind < 2) {
      operations.push_back("delete " + target);
    } else if (kind < 3 || target == owner) {
      operations.push_back("put " + target + value);
    } else if (kind < 5) {
      operations.push_back("put " + target + value + ", enable " + target);
    } else {
      operations.push_back("enable " + owner + ", bind " + target + value + " " + owner);
    }
  }
  return JoinTexts(operations, ", ");
}

RC_GTEST_PROP(RandomCascades, UndoOfTheLastEntriesRestoresEverythingOrChangesNothing, ()) {
  Arguments transactions(Between(2, 10));
  std::ranges::generate(transactions, AnyCascadeTransaction);
  CascadePast cluster(transactions);
  const std::size_t first = Between(2, cluster.past.last());
  const std::string outcome = cluster.Undo(std::to_string(first) + "..");
  RC_LOG() << JoinTexts(transactions, "\n") << "\nfrom " << first << ": " << outcome;
  // Only the removal of a binding can be impossible here: it takes along the unchanged targets of that key.
  const bool is_refused = outcome.contains("must be deleted to remove a cascade id");
  RC_CLASSIFY(is_refused);
  RC_ASSERT(cluster.shape() == cluster.ShapeAt(is_refused ? cluster.past.last() : first - 1));
}

RC_GTEST_PROP(RandomCascades, UndoOfAnEarlierEntryChangesOnlyTheKeysOfItsPlan, ()) {
  Arguments transactions(Between(2, 10));
  std::ranges::generate(transactions, AnyCascadeTransaction);
  CascadePast cluster(transactions);
  const std::size_t index = Between(2, cluster.past.last());
  const sim::Model before = cluster.live.model;
  const std::string outcome = cluster.Undo(std::to_string(index));
  RC_LOG() << JoinTexts(transactions, "\n") << "\nentry " << index << ": " << outcome;
  RC_ASSERT_FALSE(outcome.contains("the undo stopped"));
  const std::uint64_t now_ms = cluster.live.now_ms;
  for (const std::string key : {"a", "b", "c", "d", "e"}) {
    const auto record = cluster.live.model.Get(key, now_ms);
    if (!outcome.contains("   " + key + "\n")) {
      RC_ASSERT(IsSameContent(record ? &*record : nullptr,
                              before.state().records.contains(key) ? &before.state().records.at(key) : nullptr));
      continue;
    }
    const auto old = cluster.past.step(index - 1).model.Get(key, now_ms);
    RC_ASSERT(IsSameValue(record ? &*record : nullptr, old ? &*old : nullptr));
  }
}

}  // namespace
}  // namespace metasrv::ctl::history_testing
