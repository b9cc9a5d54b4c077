#include "operations.h"

#include <algorithm>
#include <utility>

#include "bench/workload.h"

namespace metasrv::bench {
namespace {

constexpr std::size_t kKeysPerMultiGet = 256;

Task<> LookUp(Actor actor) {
  Prng random(actor.seed);
  const std::uint64_t index = actor.state.DrawTable(random);
  const DatabaseName database = actor.state.DatabaseOf(index);
  const Table table = actor.state.TableAt(index);
  co_await GetTable(actor.kv, database, table.name);
}

Task<> ListSettings(Actor actor) {
  const std::uint64_t list = Prng(actor.seed).Between(1, kSettingsLists);
  const std::vector<Record> records = co_await actor.kv.List(SettingsPrefix(list));
  if (records.size() != list) throw OperationFailed("the list of " + SettingsPrefix(list) + " is incomplete");
}

Task<> MultiGet(Actor actor) {
  const std::uint64_t first = Prng(actor.seed).Below(actor.state.tables());
  std::vector<std::string> keys;
  for (std::uint64_t i = 0; i < kKeysPerMultiGet; ++i) {
    keys.push_back(TableKey(actor.state.TableAt((first + i) % actor.state.tables()).id));
  }
  const std::vector<Record> records = co_await actor.kv.Get(std::move(keys));
  if (std::ranges::count(records, 0U, &Record::seq) > 0) throw OperationFailed("a multi-get has missed a table");
}

// A conflict is a valid reply, and is not retried: both servers get the same calls.
Task<> Commit(Actor actor) { co_await CommitTable(actor, 0, Duration()); }
Task<> Copy(Actor actor) { co_await CommitTable(actor, 100, kCopiedFileTtl); }

Task<> Renew(Actor actor) {
  Txn txn;
  txn.puts.push_back({"__fd_clusters_v6/tenant/online_nodes/" + std::to_string(actor.node), std::string(250, 'n'),
                      Duration::Seconds(60)});
  co_await actor.kv.Commit(std::move(txn));
}

Task<> CreateAndDrop(Actor actor) {
  Prng random(actor.seed);
  const DatabaseName database = actor.state.DatabaseOf(random.Below(actor.state.tables()));
  const std::string name = "new" + std::to_string(random.Next());
  const Table table = co_await CreateTable(actor.kv, database, name, NewTableMetadata(random));
  Txn grant;
  grant.puts.push_back(OwnerOf(table.id));
  Txn created = grant;
  AddTable(table, "", created);
  Txn drop;
  for (const Txn::Put& put : created.puts) drop.deletes.push_back(put.key);
  co_await actor.kv.Commit(std::move(grant));
  co_await actor.kv.Commit(std::move(drop));
}

}  // namespace

const std::array<Operation, kOperationCount> kOperations = {{{"lookup", 116, 4, LookUp},
                                                             {"list", 96, 1, ListSettings},
                                                             {"multi_get", 24, 1, MultiGet},
                                                             {"commit", 80, 2, Commit},
                                                             {"renewal", 24, 1, Renew},
                                                             {"copy", 12, 2, Copy},
                                                             {"create_and_drop", 1, 7, CreateAndDrop}}};

Task<bool> CommitTable(Actor actor, std::uint64_t files, Duration file_ttl) {
  Prng random(actor.seed);
  const std::uint64_t id = actor.state.TableAt(actor.state.DrawTable(random)).id;
  const std::string key = TableKey(id);
  const Record table = co_await GetExisting(actor.kv, key);
  const std::string txn_id = "_txn_id/" + RandomValue(36, random);
  Txn txn;
  txn.conditions.reserve(files + 2);
  txn.puts.reserve(files + 2);
  txn.conditions.push_back({key, table.seq});
  txn.conditions.push_back({txn_id, 0});
  txn.puts.push_back({key, RandomValue(table.value.size(), random)});
  txn.puts.push_back({txn_id, "", Duration::Seconds(300)});
  for (std::uint64_t i = 0; i < files; ++i) {
    txn.puts.push_back(NewCopiedFile(id, file_ttl, random));
    txn.conditions.push_back({txn.puts.back().key, 0});
  }
  txn.else_gets.push_back(key);
  txn.else_gets.push_back(txn_id);
  const std::optional<std::uint64_t> seq = co_await actor.kv.Commit(std::move(txn));
  co_return seq.has_value();
}

Task<> ListTables(Actor actor) {
  const std::string prefix = TableNamesPrefix(actor.state.TableAt(0).database_id);
  const std::vector<Record> names = co_await actor.kv.List(prefix);
  if (names.empty()) throw OperationFailed("the list of " + prefix + " is empty");
  std::vector<std::string> keys;
  for (const Record& name : names) {
    keys.push_back(TableKey(IdIn(name)));
    if (keys.size() < kKeysPerMultiGet && &name != &names.back()) continue;
    co_await actor.kv.Get(keys);
    keys.clear();
  }
}

}  // namespace metasrv::bench
