#pragma once

#include <cstdint>

#include "bench/catalog/kv_client.h"
#include "common/prng.h"

// The operations of databend-metabench on tables (metabench.md). Table n of worker w is "t-<n>" in the database
// "db-<prefix>-<w>-<n / db_size>" of the tenant "bench-<prefix>". Workers count from 1, operations from 0.
namespace metasrv::bench {

// A batch derives the ids of its tables from one generated id, multiplied by this.
inline constexpr std::uint64_t kTablesPerBatchMax = 1'000'000;

struct TableLayout {
  std::uint64_t prefix = 0;
  std::uint64_t db_size = 1000;   // tables in a database
  std::uint64_t meta_size = 600;  // bytes of padding in the metadata of a table
};

// create_tables: creates table `number`, and before the first table of a database the database.
Task<> CreateNextTable(KvClient& kv, TableLayout layout, std::uint64_t worker, std::uint64_t number);
// batch_create_tables: writes the records of `batch` tables in one transaction without conditions.
Task<> CreateTableBatch(KvClient& kv, TableLayout layout, std::uint64_t batch, std::uint64_t worker,
                        std::uint64_t number);
// get_table_rand: looks up a uniformly chosen table of an earlier run by its name.
Task<> GetRandomTable(KvClient& kv, TableLayout layout, std::uint64_t workers, std::uint64_t tables_per_worker,
                      Prng& random);

}  // namespace metasrv::bench
