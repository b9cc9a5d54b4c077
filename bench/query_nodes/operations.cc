#include "operations.h"

#include <algorithm>
#include <utility>

#include "loadgen/workload.h"

namespace metasrv::loadgen {
namespace {

constexpr std::size_t kKeysPerMultiGet = 256;

Task<> LookUp(OperationContext context) {
  Prng random(context.seed);
  const std::uint64_t index = context.state.DrawTable(random);
  const DatabaseName database = context.state.DatabaseOf(index);
  const Table table = context.state.TableAt(index);
  co_await GetTable(context.kv, database, table.name);
}

Task<> ListSettings(OperationContext context) {
  const std::uint64_t list = Prng(context.seed).Between(1, kSettingsLists);
  const std::vector<Record> records = co_await context.kv.List(SettingsPrefix(list));
  if (records.size() != list) co_await Abort("the list of " + SettingsPrefix(list) + " is incomplete");
}

Task<> MultiGet(OperationContext context) {
  const std::uint64_t first = Prng(context.seed).Below(context.state.tables());
  std::vector<std::string> keys;
  for (std::uint64_t i = 0; i < kKeysPerMultiGet; ++i) {
    keys.push_back(TableKey(context.state.TableAt((first + i) % context.state.tables()).id));
  }
  const std::vector<Record> records = co_await context.kv.Get(std::move(keys));
  if (std::ranges::count(records, 0U, &Record::seq) > 0) co_await Abort("a multi-get has missed a table");
}

// A conflict is a valid reply and is not retried, so that both servers receive the same calls.
Task<> Commit(OperationContext context) { co_await CommitTable(context, 0, Duration()); }
Task<> Copy(OperationContext context) { co_await CommitTable(context, 100, kCopiedFileTtl); }

// Renews the registration of a query node, which is a record with a TTL.
Task<> Renew(OperationContext context) {
  Txn txn;
  txn.puts.push_back({"__fd_clusters_v6/tenant/online_nodes/" + std::to_string(context.node), std::string(250, 'n'),
                      Duration::Seconds(60)});
  co_await context.kv.Commit(std::move(txn));
}

Task<> CreateAndDrop(OperationContext context) {
  Prng random(context.seed);
  const DatabaseName database = context.state.DatabaseOf(random.Below(context.state.tables()));
  const std::string name = "new" + std::to_string(random.Next());
  const Table table = co_await CreateTable(context.kv, database, name, NewTableMetadata(random));
  Txn grant;
  grant.puts.push_back(OwnerOf(table.id));
  Txn created = grant;
  AddTable(table, "", created);
  Txn drop;
  for (const Txn::Put& put : created.puts) drop.deletes.push_back(put.key);
  co_await context.kv.Commit(std::move(grant));
  co_await context.kv.Commit(std::move(drop));
}

}  // namespace

const std::array<Operation, kOperationCount> kOperations = {{{"lookup", 116, 4, LookUp},
                                                             {"list", 96, 1, ListSettings},
                                                             {"multi_get", 24, 1, MultiGet},
                                                             {"commit", 80, 2, Commit},
                                                             {"renewal", 24, 1, Renew},
                                                             {"copy", 12, 2, Copy},
                                                             {"create_and_drop", 1, 7, CreateAndDrop}}};

Task<bool> CommitTable(OperationContext context, std::uint64_t files, Duration file_ttl) {
  Prng random(context.seed);
  const std::uint64_t id = context.state.TableAt(context.state.DrawTable(random)).id;
  const std::string key = TableKey(id);
  const Record table = co_await GetExisting(context.kv, key);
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
  const std::optional<std::uint64_t> seq = co_await context.kv.Commit(std::move(txn));
  co_return seq.has_value();
}

Task<> ListTables(OperationContext context) {
  const std::string prefix = TableNamesPrefix(context.state.TableAt(0).database_id);
  const std::vector<Record> names = co_await context.kv.List(prefix);
  if (names.empty()) co_await Abort("the list of " + prefix + " is empty");
  std::vector<std::string> keys;
  for (const Record& name : names) {
    keys.push_back(TableKey(co_await IdIn(name)));
    if (keys.size() < kKeysPerMultiGet && &name != &names.back()) continue;
    co_await context.kv.Get(keys);
    keys.clear();
  }
}

}  // namespace metasrv::loadgen
