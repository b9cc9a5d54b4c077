#pragma once

#include <cstdint>
#include <string>

#include "bench/catalog/kv_client.h"

// Databend's databases and tables as load: its keys and its sequences of calls. The values are stand-ins of about the
// real size, which Databend cannot decode. Every task throws OperationFailed.
namespace metasrv::bench {

struct DatabaseName {
  std::string tenant;
  std::string name;
};

struct Table {
  std::uint64_t database_id = 0;
  std::string name;
  std::uint64_t id = 0;
};

// The key of a table's metadata.
[[nodiscard]] std::string TableKey(std::uint64_t table_id);
// The prefix of the keys that map the table names of a database to ids.
[[nodiscard]] std::string TableNamesPrefix(std::uint64_t database_id);
// The id in a record that maps a name to one.
[[nodiscard]] std::uint64_t IdIn(const Record& record);

// Adds the puts of the four records of a database or a table.
void AddDatabase(const DatabaseName& database, std::uint64_t id, Txn& txn);
void AddTable(const Table& table, std::string metadata, Txn& txn);

// Reads one record, which must exist.
Task<Record> GetExisting(KvClient& kv, std::string key);
// A new id: the seq of a write to a key that all clients share.
Task<std::uint64_t> NewTableId(KvClient& kv);
// The id of the database, which is created if it does not exist.
Task<std::uint64_t> EnsureDatabase(KvClient& kv, DatabaseName database);
// CREATE TABLE IF NOT EXISTS: three reads, a write for the id, then three conditions and five puts.
Task<Table> CreateTable(KvClient& kv, DatabaseName database, std::string name, std::string metadata);
// The metadata of a table by its name: four reads, each of which waits for the previous one.
Task<Record> GetTable(KvClient& kv, DatabaseName database, std::string name);

}  // namespace metasrv::bench
