#pragma once

#include <cstdint>

#include "common/prng.h"
#include "loadgen/databend/kv_client.h"

// The operations of databend-metabench on tables (metabench.md). Table n of worker w is "t-<n>" in the database
// "db-<prefix>-<w>-<n / db_size>" of the tenant "bench-<prefix>". Workers count from 1, operations from 0.
namespace metasrv::loadgen {

// A batch takes one generated id and multiplies it by this constant to get the first of its table ids.
inline constexpr std::uint64_t kTablesPerBatchMax = 1'000'000;

struct TableLayout {
  std::uint64_t prefix = 0;       // distinguishes the names of one run from those of others
  std::uint64_t db_size = 1000;   // the number of tables in each database
  std::uint64_t meta_size = 600;  // bytes of padding in the metadata of a table
};

// Implements `create_tables`: creates table `number`. For the first table of a database, it creates the database too.
Task<> CreateNextTable(KvClient& kv, TableLayout layout, std::uint64_t worker, std::uint64_t number);
// Implements `batch_create_tables`: writes the records of `batch` tables in one transaction without conditions.
Task<> CreateTableBatch(KvClient& kv, TableLayout layout, std::uint64_t batch, std::uint64_t worker,
                        std::uint64_t number);
// Implements `get_table_rand`: looks up by name a uniformly chosen table that an earlier run has created.
Task<> GetRandomTable(KvClient& kv, TableLayout layout, std::uint64_t workers, std::uint64_t tables_per_worker,
                      Prng& random);

}  // namespace metasrv::loadgen
