#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "sm/bulk/change_log.h"
#include "sm/cascade_keys.h"
#include "sm/layout.h"
#include "sm/machine.h"
#include "sm/mem_store.h"
#include "sm/read.h"
#include "sm/row_codec.h"
#include "sm/state_hash.h"
#include "sm/txn_convert.h"
#include "tests/sm/notation.h"
#include "tests/sm/random_commands.h"
#include "tests/sm/rows_hash.h"

namespace metasrv::testing {
namespace {

std::string Bytes(const sm::SharedRecord& record) { return record ? record->stored() : "absent"; }
std::string Bytes(const std::optional<meta::SeqV>& record) { return record ? record->SerializeAsString() : "absent"; }

bool SameChanges(const auto& a, const auto& b) {
  return std::equal(a.begin(), a.end(), b.begin(), b.end(), [](const auto& x, const auto& y) {
    return x.key == y.key && Bytes(x.before) == Bytes(y.before) && Bytes(x.after) == Bytes(y.after);
  });
}

template <class Key, class Message>
bool SameMessages(const std::map<Key, Message>& a, const std::map<Key, Message>& b) {
  return std::equal(a.begin(), a.end(), b.begin(), b.end(), [](const auto& x, const auto& y) {
    return x.first == y.first && x.second.SerializeAsString() == y.second.SerializeAsString();
  });
}

bool SameState(const sim::ModelState& a, const sim::ModelState& b) {
  return a.last_seq == b.last_seq && SameMessages(a.records, b.records) && SameMessages(a.nodes, b.nodes) &&
         a.features == b.features;
}

void ExpectSame(const sm::Applied& applied, const sim::ModelStep& outcome) {
  RC_ASSERT(applied.reply.SerializeAsString() == outcome.reply.SerializeAsString());
  RC_ASSERT(SameChanges(applied.changes, outcome.changes));
}

// Entries that own what a LogEntry points to: commands, and now and then a blank or a membership entry.
struct History {
  std::vector<std::string> payloads;
  std::vector<std::optional<meta::Membership>> memberships;

  [[nodiscard]] std::vector<sm::LogEntry> Entries() const {
    std::vector<sm::LogEntry> entries;
    for (std::size_t i = 0; i < payloads.size(); ++i) {
      const LogId id{Term(1 + i / 7), NodeId(1), LogIndex(i)};
      entries.push_back({id, payloads[i], memberships[i] ? &*memberships[i] : nullptr});
    }
    return entries;
  }
};

History AnyHistory() {
  History history;
  for (const pb::Command& command : *rc::gen::container<std::vector<pb::Command>>(AnyCommand())) {
    const int kind = *rc::gen::inRange(0, 12);
    history.payloads.push_back(kind < 10 ? sm::Serialize(command) : "");
    history.memberships.emplace_back();
    if (kind != 11) continue;
    history.memberships.back().emplace().add_nodes(history.payloads.size());
  }
  return history;
}

// Commands of which most have a name, by a clock that makes names be forgotten.
std::vector<pb::Command> AnyNamedCommands() {
  auto commands = *rc::gen::container<std::vector<pb::Command>>(AnyCommand());
  for (pb::Command& command : commands) {
    if (*rc::gen::inRange(0, 4) > 0) command.set_request_id(*rc::gen::element<std::string>("a", "b", "c", "d"));
    const auto minutes = *rc::gen::inRange<std::uint64_t>(0, 25);
    if (command.has_time_ms()) command.set_time_ms(command.time_ms() + minutes * 60'000);
  }
  return commands;
}

// What an imported backup may hold: index rows without a record, and a sequence that is behind them.
sm::WriteBatch AnyLeftovers() {
  sm::WriteBatch rows;
  for (int i = *rc::gen::inRange(0, 6); i > 0; --i) {
    pb::ExpireValue value;
    value.set_seq(1);
    value.set_key(*AnyKey());
    rows.Put(sm::ExpireRow(*AnyTime(), *rc::gen::inRange<std::uint64_t>(0, 20)), value.SerializeAsString());
  }
  return rows;
}

// Applies `entries` in batches that end where `cut` says so.
template <class Cut>
std::vector<sm::Applied> ApplyInBatches(sm::Store& store, const std::vector<sm::LogEntry>& entries, Cut cut) {
  std::vector<sm::Applied> all;
  std::optional<sm::Machine> machine(store);
  std::size_t begin = 0;
  for (std::size_t end = 1; end <= entries.size(); ++end) {
    if (end < entries.size() && !cut()) continue;
    auto applied = machine->Apply(std::span(entries).subspan(begin, end - begin));
    RC_ASSERT(applied.has_value());
    for (auto& one : *applied) all.push_back(std::move(one));
    RC_ASSERT(machine->state_hash() == sm::ComputeStateHash(store));
    RC_ASSERT(sm::ReadStateHash(store) == machine->state_hash());
    begin = end;
    if (cut()) machine.emplace(store);  // a restart must not be seen either
  }
  return all;
}

// What else a backup may hold: records without an index row, and several that point to the same one.
sm::WriteBatch AnyIrregularRecords() {
  sm::WriteBatch rows;
  const std::uint64_t expiry = *AnyTime();
  for (int i = *rc::gen::inRange(0, 6); i > 0; --i) {
    meta::SeqV record;
    record.set_seq(*rc::gen::inRange<std::uint64_t>(1000, 1003));
    record.mutable_meta()->set_expire_at(expiry);
    pb::ExpireValue value;
    value.set_key(*AnyKey());
    rows.Put(sm::RecordRow(value.key()), record.SerializeAsString());
    if (*rc::gen::arbitrary<bool>())
      rows.Put(sm::ExpireRow(sm::ExpireMillis(expiry), record.seq()), value.SerializeAsString());
  }
  return rows;
}

std::vector<sm::Change> ChangesIn(const sm::Applied& applied, const std::string& begin, const std::string& end) {
  std::vector<sm::Change> changes = applied.changes;
  std::erase_if(changes, [&](const sm::Change& change) { return change.key < begin || change.key >= end; });
  if (!applied.bulk_changes) return changes;
  // Each slice has a cursor of its own, as in a watch.
  sm::RunIndexCache cache(*rc::gen::inRange<std::size_t>(0, 2000));
  sm::RunIndexCache* const indexes = *rc::gen::arbitrary<bool>() ? &cache : nullptr;
  for (std::optional<sm::ChangeCursor::Position> from = sm::ChangeCursor::Position(); from;) {
    sm::ChangeCursor cursor(applied.bulk_changes, begin, end, *from, indexes);
    std::ranges::move(cursor.Next({.rows = 3}), std::back_inserter(changes));
    from = cursor.at_end() ? std::nullopt : std::optional(cursor.position());
  }
  RC_ASSERT(changes.empty() || applied.bulk_changes->MayChange(begin, end));
  return changes;
}

// As a node applies them: on the loop if that fits, otherwise as many as fit into a batch, or one in bulk.
std::vector<sm::Applied> ApplyWithinLimits(sm::Machine& machine, std::span<const sm::LogEntry> entries) {
  std::vector<sm::Applied> all;
  while (all.size() < entries.size()) {
    const auto rest = entries.subspan(all.size());
    sm::WorkLimit budget{.rows = *rc::gen::inRange<std::size_t>(0, 40)};
    auto draft = machine.TryDraft(rest.first(1), budget);
    if (!draft || *rc::gen::arbitrary<bool>()) {
      draft = machine.Begin();
      draft->Apply(rest, {.rows = *rc::gen::element<std::size_t>(0, 1, 2, 5, 30)}, false);
    }
    if (draft->needs_commit()) draft->Commit([](bool ok) { RC_ASSERT(ok); });
    auto applied = machine.Adopt(*std::move(draft));
    RC_ASSERT(applied.has_value());
    std::ranges::move(*applied, std::back_inserter(all));
  }
  return all;
}

// Applies `history` to `unlimited` in memory, and to a copy within random limits. `key` draws the bounds of a watch.
void ExpectSameWithinLimits(sm::MemStore& unlimited, const History& history, const rc::Gen<std::string>& key) {
  sm::MemStore limited = unlimited;
  const std::vector<sm::LogEntry> entries = history.Entries();
  const auto expected = ApplyInBatches(unlimited, entries, [] { return true; });
  sm::Machine machine(limited);
  const auto actual = ApplyWithinLimits(machine, entries);
  const std::string begin = *key;
  const std::string end = *key;
  for (std::size_t i = 0; i < entries.size(); ++i) {
    RC_ASSERT(actual[i].reply.SerializeAsString() == expected[i].reply.SerializeAsString());
    RC_ASSERT(SameChanges(ChangesIn(actual[i], "", "\xff"), ChangesIn(expected[i], "", "\xff")));
    RC_ASSERT(SameChanges(ChangesIn(actual[i], begin, end), ChangesIn(expected[i], begin, end)));
  }
  RC_ASSERT(machine.state_hash() == sm::ComputeStateHash(limited));
  RC_ASSERT(machine.row_counts() == sm::SumRows(limited).counts());
  RC_ASSERT(sm::Machine(unlimited).row_counts() == machine.row_counts());
  RC_ASSERT(machine.state_hash() == sm::ComputeStateHash(unlimited));
}

History HistoryOf(const std::vector<pb::Command>& commands) {
  History history;
  for (const pb::Command& command : commands) history.payloads.push_back(sm::Serialize(command));
  history.memberships.resize(commands.size());
  return history;
}

RC_GTEST_PROP(LimitsOfWork, ChangeNeitherRepliesNorChangesNorRows, ()) {
  sm::MemStore store;
  RC_ASSERT(store.Write(AnyIrregularRecords()));
  RC_ASSERT(store.Write(AnyLeftovers()));
  History history = AnyHistory();
  for (const pb::Command& command : AnyNamedCommands()) {
    history.payloads.push_back(sm::Serialize(command));
    history.memberships.emplace_back();
  }
  ExpectSameWithinLimits(store, history, AnyKey());
}

// Some of the keys sort before the links.
rc::Gen<std::string> AnyKeyOfCascades() {
  return rc::gen::element<std::string>("A", "A/1", "a", "a/1", "a/2", "b", "n");
}

std::vector<pb::Command> AnyCascadeCommands(const rc::Gen<std::string>& key) {
  return *rc::gen::scale(0.3, rc::gen::container<std::vector<pb::Command>>(AnyCascadeCommand(key)));
}

RC_GTEST_PROP(LimitsOfWork, ChangeNothingAboutCascades, ()) {
  sm::MemStore store;
  ExpectSameWithinLimits(store, HistoryOf(AnyCascadeCommands(AnyKeyOfCascades())), AnyKeyOfCascades());
}

// An import checks no invariant of cascades, and its log may write links. So ids repeat, links are missing or stale,
// and a link may expire, own or be owned.
RC_GTEST_PROP(LimitsOfWork, ChangeNothingAboutCascadesThatAnImportHasBroken, ()) {
  const auto id = rc::gen::element<std::uint64_t>(1, 2, 10);
  const auto plain = rc::gen::element<std::string>("", "A", "a", "a/1", "b");
  const auto link = rc::gen::apply(sm::LinkKey, id, plain);
  const auto key =
      rc::gen::weightedOneOf<std::string>({{8, plain}, {3, link}, {1, rc::gen::apply(sm::LinkKey, id, link)}});
  sm::WriteBatch rows;
  for (std::uint64_t seq = 1000; seq < 1012; ++seq) {
    const auto has = [](int in) { return *rc::gen::resize(rc::kNominalSize, rc::gen::inRange(0, in)) > 0; };
    pb::ExpireValue index;
    index.set_key(*key);
    meta::SeqV record;
    record.set_seq(seq);
    if (has(2)) record.mutable_meta()->set_cascade_id(*id);
    if (has(4)) record.mutable_meta()->set_owner_cascade_id(*id);
    if (has(2)) record.mutable_meta()->set_expire_at(*AnyTime());
    if (record.meta().has_expire_at() && has(6))
      rows.Put(sm::ExpireRow(record.meta().expire_at(), seq), index.SerializeAsString());
    rows.Put(sm::RecordRow(index.key()), record.SerializeAsString());
    if (record.meta().has_owner_cascade_id() && has(6)) {
      rows.Put(sm::RecordRow(sm::LinkKey(record.meta().owner_cascade_id(), index.key())), "\x08\x01");
    }
  }
  sm::MemStore store;
  RC_ASSERT(store.Write(std::move(rows)));
  ExpectSameWithinLimits(store, HistoryOf(*rc::gen::container<std::vector<pb::Command>>(3, AnyCascadeCommand(key))),
                         key);
}

RC_GTEST_PROP(MachineAndModel, AgreeOnCascades, ()) {
  const auto commands = AnyCascadeCommands(AnyKeyOfCascades());
  sm::MemStore store;
  const auto applied = ApplyInBatches(store, HistoryOf(commands).Entries(), [] { return *rc::gen::arbitrary<bool>(); });
  sim::Model model;
  for (std::size_t i = 0; i < commands.size(); ++i) ExpectSame(applied[i], model.Apply(commands[i]));
  RC_ASSERT(SameState(StateOf(store), model.state()));
}

RC_GTEST_PROP(KeySummary, NeverDeniesARangeThatHoldsAKey, (unsigned seed)) {
  sm::KeySummary summary;
  std::vector<std::string> keys;
  for (unsigned i = 0; i < 600; ++i) summary.Add(keys.emplace_back("dir/" + std::to_string(seed * i % 100'003)));
  for (const std::string& key : keys) RC_ASSERT(summary.MayContain(key, key + '\0'));
  RC_ASSERT(!summary.MayContain("a", "dir"));
  RC_ASSERT(!summary.MayContain("e", "z"));
}

RC_GTEST_PROP(MachineAndModel, AgreeOnRepliesChangesAndStateAfterEveryCommand, ()) {
  const auto commands = *rc::gen::container<std::vector<pb::Command>>(AnyCommand());
  sm::MemStore store;
  sm::Machine machine(store);
  sim::Model model;
  for (std::size_t i = 0; i < commands.size(); ++i) {
    const std::string payload = sm::Serialize(commands[i]);
    const sm::LogEntry entry{{Term(1), NodeId(1), LogIndex(i)}, payload, nullptr};
    const auto applied = machine.Apply(std::span(&entry, 1));
    RC_ASSERT(applied.has_value());
    ExpectSame(applied->front(), model.Apply(commands[i]));
    RC_ASSERT(SameState(StateOf(store), model.state()));
  }
}

RC_GTEST_PROP(MachineAndModel, AgreeWhenManyCommandsShareOneBatch, ()) {
  const auto commands = *rc::gen::container<std::vector<pb::Command>>(AnyCommand());
  const History history = HistoryOf(commands);
  sm::MemStore store;
  const auto applied = ApplyInBatches(store, history.Entries(), [] { return *rc::gen::inRange(0, 5) == 0; });
  sim::Model model;
  for (std::size_t i = 0; i < commands.size(); ++i) ExpectSame(applied[i], model.Apply(commands[i]));
  RC_ASSERT(SameState(StateOf(store), model.state()));
}

RC_GTEST_PROP(MachineAndModel, AgreeOnNamedWritesAcrossBatchesAndRestarts, ()) {
  const auto commands = AnyNamedCommands();
  const History history = HistoryOf(commands);
  sm::MemStore batched;
  const auto applied = ApplyInBatches(batched, history.Entries(), [] { return *rc::gen::inRange(0, 3) == 0; });
  sim::Model model;
  for (std::size_t i = 0; i < commands.size(); ++i) ExpectSame(applied[i], model.Apply(commands[i]));
  RC_ASSERT(SameState(StateOf(batched), model.state()));
  sm::MemStore one_by_one;
  ApplyInBatches(one_by_one, history.Entries(), [] { return true; });
  RC_ASSERT(HashOfRows(one_by_one) == HashOfRows(batched));
}

RC_GTEST_PROP(Batches, SplitAnywhereGiveTheSameRows, ()) {
  const History history = AnyHistory();
  sm::MemStore one_by_one;
  RC_ASSERT(one_by_one.Write(AnyLeftovers()));
  sm::MemStore batched = one_by_one;
  const auto singles = ApplyInBatches(one_by_one, history.Entries(), [] { return true; });
  const auto groups = ApplyInBatches(batched, history.Entries(), [] { return *rc::gen::inRange(0, 3) == 0; });
  RC_ASSERT(HashOfRows(one_by_one) == HashOfRows(batched));
  RC_ASSERT(singles.size() == groups.size());
  for (std::size_t i = 0; i < singles.size(); ++i) {
    RC_ASSERT(singles[i].id == groups[i].id);
    RC_ASSERT(singles[i].reply.SerializeAsString() == groups[i].reply.SerializeAsString());
    RC_ASSERT(SameChanges(singles[i].changes, groups[i].changes));
  }
}

RC_GTEST_PROP(Reads, HideExpiredRecordsAndMatchPrefixesAsTheModelDoes, ()) {
  sm::MemStore store;
  sim::Model model;
  const auto commands = *rc::gen::container<std::vector<pb::Command>>(AnyCommand());
  for (const pb::Command& command : commands) model.Apply(command);
  RC_ASSERT(store.Write(RowsOf(model.state())));
  const std::uint64_t now = *AnyTime();
  const std::string key = *AnyKey();
  RC_ASSERT(Bytes(sm::GetRecord(store, key, WallMillis(now))) == Bytes(model.Get(key, now)));
  const std::string prefix = *AnyPrefix();
  sm::PrefixScan scan(store, prefix, WallMillis(now));
  for (const meta::StreamItem& expected : model.List(prefix, now)) {
    const auto item = scan.Next();
    RC_ASSERT(item.has_value());
    RC_ASSERT(item->SerializeAsString() == expected.SerializeAsString());
  }
  RC_ASSERT(!scan.Next().has_value());
}

// The reply of a KvTransaction in terms of the equivalent Transaction, which knows the wire's own predicates.
RC_GTEST_PROP(KvTransactions, MeanTheSameAfterConversion, ()) {
  sim::Model model;
  for (const pb::Command& command : *rc::gen::container<std::vector<pb::Command>>(AnyCommand())) model.Apply(command);
  const meta::KvTransactionRequest request = *AnyKvTransaction();
  pb::Command plain;
  *plain.mutable_transaction()->mutable_operations() = request.branches();
  pb::Command converted;
  *converted.mutable_kv_transaction() = sm::FromRequest(request);
  sim::Model twin = model;
  const auto expected = model.Apply(plain).reply.transaction();
  const auto actual = twin.Apply(converted).reply.kv_transaction();
  RC_ASSERT(SameState(model.state(), twin.state()));
  const bool ran = expected.execution_path() != "then";
  RC_ASSERT(actual.has_executed_branch() == ran);
  if (ran) RC_ASSERT("operation:" + std::to_string(actual.executed_branch()) == expected.execution_path());
  RC_ASSERT(actual.responses_size() == expected.responses_size());
  for (int i = 0; i < actual.responses_size(); ++i) {
    RC_ASSERT(actual.responses(i) == expected.responses(i));
  }
}

}  // namespace
}  // namespace metasrv::testing
