#pragma once

#include <cstdint>
#include <string>

#include "loadgen/databend/kv_client.h"

// Imitates Databend's catalog of databases and tables, with its real keys and sequences of calls, to generate load. The
// values are placeholders of about the real size, which Databend cannot decode. Every task aborts if a
// call fails.
namespace metasrv::loadgen {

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
// Returns the id that a name-to-id record holds. Aborts if the value is not a number.
Task<std::uint64_t> IdIn(const Record& record);

// Adds to `txn` the puts of the four records that make up a database or a table.
void AddDatabase(const DatabaseName& database, std::uint64_t id, Txn& txn);
void AddTable(const Table& table, std::string metadata, Txn& txn);

// Reads one record, which must exist.
Task<Record> GetExisting(KvClient& kv, std::string key);
// Generates a table id. The id is the sequence number of a write to a key that all clients share.
Task<std::uint64_t> NewTableId(KvClient& kv);
// Returns the id of the database, and creates the database if it does not exist.
Task<std::uint64_t> EnsureDatabase(KvClient& kv, DatabaseName database);
// Runs CREATE TABLE IF NOT EXISTS: three reads, a write for the id, and a transaction of three conditions and five
// puts.
Task<Table> CreateTable(KvClient& kv, DatabaseName database, std::string name, std::string metadata);
// Looks up the metadata of a table by its name. That takes four reads, each of which waits for the previous one.
Task<Record> GetTable(KvClient& kv, DatabaseName database, std::string name);

}  // namespace metasrv::loadgen
