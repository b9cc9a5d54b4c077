// The worked examples of kv-semantics.md §15: each row of tables/*.txt is applied by the real state machine and by the
// model.

#include <gtest/gtest.h>

#include <regex>
#include <set>
#include <string>
#include <vector>

#include "sm/bulk/change_log.h"
#include "sm/machine.h"
#include "sm/mem_store.h"
#include "sm/read.h"
#include "sm/row_codec.h"
#include "tests/sm/example.h"
#include "tests/sm/notation.h"
#include "tests/sm/scanner.h"

namespace metasrv::testing {
namespace {

// `proposed_at_ms` of what the "before" state holds; no entry of the tables has this time.
constexpr std::uint64_t kBefore = 42;

// A node applies an entry that touches many rows in another way than the others.
enum class Tier : std::uint8_t { kInMemory, kBulk };

// Applies `entry` within a limit of no rows, and lists its changes as the other tier does.
sm::Applied ApplyInBulk(sm::Machine& machine, const sm::LogEntry& entry) {
  sm::Machine::Draft draft = machine.Begin();
  draft.Apply(std::span(&entry, 1), {.rows = 0}, false);
  if (draft.needs_commit()) draft.Commit([](bool ok) { CHECK(ok); });
  sm::Applied applied = std::move(machine.Adopt(std::move(draft)).value().front());
  if (applied.bulk_changes) applied.changes = sm::ChangeCursor(applied.bulk_changes, "", std::nullopt).Next({});
  return applied;
}

sm::Applied ApplyTo(sm::Machine& machine, Tier tier, const std::string& text, std::uint64_t index) {
  const EntryText entry = ParseEntry(text);
  const std::string payload = entry.command ? sm::Serialize(*entry.command) : "";
  const meta::Membership membership;
  const sm::LogEntry log_entry{
      {Term(1), NodeId(1), LogIndex(index)}, payload, entry.is_membership ? &membership : nullptr};
  if (tier == Tier::kBulk) return ApplyInBulk(machine, log_entry);
  auto applied = machine.Apply(std::span(&log_entry, 1));
  CHECK(applied.has_value());
  return std::move(applied->front());
}

// What an entry writes carries its time; what it leaves alone keeps its own.
void ExpectProposalTimes(const sim::ModelState& before, const sim::ModelState& after, const std::string& entry) {
  const EntryText parsed = ParseEntry(entry);
  for (const auto& [key, record] : after.records) {
    const bool written = record.seq() > before.last_seq;
    EXPECT_EQ(record.meta().proposed_at_ms(), written ? parsed.command->time_ms() : kBefore) << key;
  }
}

// Items of `read` in the two worlds.
std::string Answer(const ReadText& read, const sm::Reader& state) {
  std::vector<meta::StreamItem> items;
  for (const std::string& key : read.keys) {
    const auto record = sm::GetRecord(state, key, read.now);
    meta::StreamItem& item = items.emplace_back();
    item.set_key(key);
    if (record) *item.mutable_value() = *record;
  }
  if (!read.prefix) return Print(items);
  sm::PrefixScan scan(state, *read.prefix, read.now);
  while (items.size() < read.limit) {
    auto item = scan.Next();
    if (!item) break;
    items.push_back(*std::move(item));
  }
  return Print(items);
}

std::string Answer(const ReadText& read, const sim::Model& model) {
  std::vector<meta::StreamItem> items;
  for (const std::string& key : read.keys) {
    meta::StreamItem& item = items.emplace_back();
    item.set_key(key);
    if (const auto record = model.Get(key, read.now.value())) *item.mutable_value() = *record;
  }
  if (read.prefix) items = model.List(*read.prefix, read.now.value());
  if (read.prefix && items.size() > read.limit) items.resize(read.limit);
  return Print(items);
}

void RunOnMachine(const Example& example, Tier tier) {
  SCOPED_TRACE(tier == Tier::kBulk ? "in bulk" : "in memory");
  sm::MemStore store;
  const sim::ModelState before = ParseState(example.before, kBefore);
  ASSERT_TRUE(store.Write(RowsOf(before)));
  const auto view = store.NewSnapshot();
  sm::Machine machine(store);
  sm::Applied applied;
  for (std::size_t i = 0; i < example.entries.size(); ++i) applied = ApplyTo(machine, tier, example.entries[i], i);
  if (!example.read.empty()) {
    EXPECT_EQ(Answer(ParseRead(example.read), *view), example.result);
  }
  if (example.entries.empty()) return;
  const sim::ModelState after = StateOf(store);
  EXPECT_EQ(Print(applied.reply), example.reply);
  EXPECT_EQ(Print(after), Print(ParseState(example.after, kBefore)));
  EXPECT_EQ(Print(applied.changes), example.events);
  ExpectProposalTimes(before, after, example.entries.back());
}

void RunOnModel(const Example& example) {
  sim::Model model(ParseState(example.before, kBefore));
  if (!example.read.empty()) {
    EXPECT_EQ(Answer(ParseRead(example.read), model), example.result);
  }
  if (example.entries.empty()) return;
  sim::ModelStep outcome;
  for (const std::string& text : example.entries) {
    const EntryText entry = ParseEntry(text);
    if (entry.command) outcome = model.Apply(*entry.command);
  }
  EXPECT_EQ(Print(outcome.reply), example.reply);
  EXPECT_EQ(Print(model.state()), Print(ParseState(example.after, kBefore)));
  EXPECT_EQ(Print(outcome.changes), example.events);
}

void RunExample(const Example& example) {
  SCOPED_TRACE(example.title);
  RunOnMachine(example, Tier::kInMemory);
  RunOnMachine(example, Tier::kBulk);
  RunOnModel(example);
}

void RunTable(const std::string& name) {
  for (const Example& example : LoadTable(name)) RunExample(example);
}

// Turns a Transaction whose `then` runs into a KvTransaction with that one branch.
Example AsKvTransaction(Example example) {
  const std::regex transaction(R"(Txn (?:condition \[(.*)\] )?then (.*))");
  example.entries.back() = std::regex_replace(example.entries.back(), transaction, "KvTxn [{AND($1) → $2}]");
  example.reply = "branch=0" + example.reply.substr(example.reply.find(';'));
  return example;
}

TEST(WorkedExamples, UpsertMatchesReplacesAndCountsAsInGroupA) { RunTable("upsert.txt"); }
TEST(WorkedExamples, RecordsExpireAsInGroupB) { RunTable("expiry.txt"); }
TEST(WorkedExamples, TransactionsChooseTheirBranchAsInGroupC) { RunTable("conditions.txt"); }
TEST(WorkedExamples, OperationsAnswerAsInGroupD) { RunTable("operations.txt"); }
TEST(WorkedExamples, KvTransactionsRunTheirFirstTrueBranchAsInGroupE) { RunTable("kv_transaction.txt"); }
TEST(WorkedExamples, ReadsAnswerAsInGroupF) { RunTable("reads.txt"); }
TEST(WorkedExamples, NodesAndFeaturesChangeAsInGroupG) { RunTable("cluster.txt"); }

TEST(WorkedExamples, OperationsThatDatabendMetaLacksAnswerAsInGroupI) { RunTable("later_operations.txt"); }

TEST(WorkedExamples, CascadesBindAndEndAsUpstreamsDo) { RunTable("cascades.txt"); }

TEST(WorkedExamples, CascadesDoTheSameInAKvTransaction) {
  for (const Example& example : LoadTable("cascades.txt")) {
    if (!example.entries.back().contains("UpsertKV")) RunExample(AsKvTransaction(example));
  }
}

// Group H, rows 137 to 147, is about watches: tests/node/watch_test.cc.
TEST(WorkedExamples, EveryOtherRowIsInATable) {
  std::set<int> ids;
  for (const char* name : {"upsert.txt", "expiry.txt", "conditions.txt", "operations.txt", "kv_transaction.txt",
                           "reads.txt", "cluster.txt", "later_operations.txt"}) {
    for (const Example& example : LoadTable(name)) ids.insert(example.Id());
  }
  for (int id = 1; id <= *ids.rbegin(); ++id) EXPECT_EQ(ids.contains(id), id < 137 || id > 147) << id;
}

}  // namespace
}  // namespace metasrv::testing
