#include "loadgen/databend/catalog.h"

#include <string_view>
#include <utility>

#include "common/hex.h"
#include "common/parse.h"

namespace metasrv::loadgen {
namespace {

constexpr std::size_t kDatabaseMetadataBytes = 80;

// Databend percent-encodes every byte of a name except letters, digits and the underscore.
std::string Escape(std::string_view name) { return PercentEscape(name, "_", HexCase::kLower); }

std::string PathOf(const DatabaseName& database) { return Escape(database.tenant) + "/" + Escape(database.name); }
std::string DatabaseNameKey(const DatabaseName& database) { return "__fd_database/" + PathOf(database); }
std::string DatabaseKey(std::uint64_t id) { return "__fd_database_by_id/" + std::to_string(id); }
std::string TableNameKey(const Table& table) { return TableNamesPrefix(table.database_id) + Escape(table.name); }
std::string TableHistoryKey(const Table& table) {
  return "__fd_table_id_list/" + std::to_string(table.database_id) + "/" + Escape(table.name);
}

Task<Record> GetOne(KvClient& kv, std::string key) {
  std::vector<std::string> keys;
  keys.push_back(std::move(key));
  std::vector<Record> records = co_await kv.Get(std::move(keys));
  co_return std::move(records.front());
}

Task<std::uint64_t> NewId(KvClient& kv, const char* generator) {
  Txn txn;
  txn.puts.push_back({std::string("__fd_id_gen/") + generator, ""});
  const std::optional<std::uint64_t> seq = co_await kv.Commit(std::move(txn));
  if (!seq) co_await Abort("a transaction without a condition did not succeed");
  co_return *seq;
}

}  // namespace

std::string TableKey(std::uint64_t table_id) { return "__fd_table_by_id/" + std::to_string(table_id); }

std::string TableNamesPrefix(std::uint64_t database_id) { return "__fd_table/" + std::to_string(database_id) + "/"; }

Task<std::uint64_t> IdIn(const Record& record) {
  const auto id = ParseNumber(record.value);
  if (!id) co_await Abort("the value of " + record.key + " is not an id");
  co_return *id;
}

void AddDatabase(const DatabaseName& database, std::uint64_t id, Txn& txn) {
  const std::string digits = std::to_string(id);
  txn.puts.push_back({DatabaseNameKey(database), digits});
  txn.puts.push_back({DatabaseKey(id), std::string(kDatabaseMetadataBytes, 'x')});
  txn.puts.push_back({"__fd_db_id_list/" + PathOf(database), "[" + digits + "]"});
  txn.puts.push_back({"__fd_database_id_to_name/" + digits, PathOf(database)});
}

void AddTable(const Table& table, std::string metadata, Txn& txn) {
  const std::string digits = std::to_string(table.id);
  txn.puts.push_back({TableNameKey(table), digits});
  txn.puts.push_back({TableKey(table.id), std::move(metadata)});
  txn.puts.push_back({TableHistoryKey(table), "[" + digits + "]"});
  txn.puts.push_back({"__fd_table_id_to_name/" + digits, std::to_string(table.database_id) + "/" + table.name});
}

Task<Record> GetExisting(KvClient& kv, std::string key) {
  Record record = co_await GetOne(kv, key);
  if (record.seq == 0) co_await Abort("there is no record " + key);
  co_return std::move(record);
}

Task<std::uint64_t> NewTableId(KvClient& kv) { return NewId(kv, "table_id"); }

Task<std::uint64_t> EnsureDatabase(KvClient& kv, DatabaseName database) {
  const std::string key = DatabaseNameKey(database);
  while (true) {
    const Record known = co_await GetOne(kv, key);
    if (known.seq != 0) co_return co_await IdIn(known);
    const std::uint64_t id = co_await NewId(kv, "database_id");
    Txn txn;
    txn.conditions.push_back({key, 0});
    AddDatabase(database, id, txn);
    const std::optional<std::uint64_t> seq = co_await kv.Commit(std::move(txn));
    if (seq) co_return id;
  }
}

// The loop retries after each conflict. A conflict means that another client has changed the database, so the clients
// together always make progress.
Task<Table> CreateTable(KvClient& kv, DatabaseName database, std::string name, std::string metadata) {
  const Record named = co_await GetExisting(kv, DatabaseNameKey(database));
  Table table{co_await IdIn(named), std::move(name)};
  while (true) {
    const Record parent = co_await GetExisting(kv, DatabaseKey(table.database_id));
    std::vector<std::string> keys;
    keys.push_back(TableNameKey(table));
    keys.push_back(TableHistoryKey(table));
    const std::vector<Record> known = co_await kv.Get(keys);
    if (known[0].seq != 0) {
      table.id = co_await IdIn(known[0]);
      co_return std::move(table);
    }
    if (table.id == 0) table.id = co_await NewTableId(kv);
    Txn txn;
    txn.conditions.push_back({parent.key, parent.seq});
    txn.conditions.push_back({keys[0], 0});
    txn.conditions.push_back({keys[1], known[1].seq});
    txn.puts.push_back({parent.key, parent.value});
    AddTable(table, metadata, txn);
    const std::optional<std::uint64_t> seq = co_await kv.Commit(std::move(txn));
    if (seq) co_return std::move(table);
  }
}

Task<Record> GetTable(KvClient& kv, DatabaseName database, std::string name) {
  const Record named = co_await GetExisting(kv, DatabaseNameKey(database));
  const Table table{co_await IdIn(named), std::move(name)};
  co_await GetExisting(kv, DatabaseKey(table.database_id));
  const Record id = co_await GetExisting(kv, TableNameKey(table));
  co_return co_await GetExisting(kv, TableKey(co_await IdIn(id)));
}

}  // namespace metasrv::loadgen
