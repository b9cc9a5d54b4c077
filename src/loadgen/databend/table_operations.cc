#include "loadgen/databend/table_operations.h"

#include <string>
#include <utility>

#include "loadgen/databend/catalog.h"

namespace metasrv::loadgen {
namespace {

// The size of the metadata of a table without columns and options.
constexpr std::uint64_t kBareMetadataBytes = 150;

DatabaseName DatabaseOf(const TableLayout& layout, std::uint64_t worker, std::uint64_t table) {
  const std::string prefix = std::to_string(layout.prefix);
  return {"bench-" + prefix,
          "db-" + prefix + "-" + std::to_string(worker) + "-" + std::to_string(table / layout.db_size)};
}

std::string NameOf(std::uint64_t table) { return "t-" + std::to_string(table); }

std::string MetadataOf(const TableLayout& layout) { return std::string(kBareMetadataBytes + layout.meta_size, 'x'); }

}  // namespace

Task<> CreateNextTable(KvClient& kv, TableLayout layout, std::uint64_t worker, std::uint64_t number) {
  const DatabaseName database = DatabaseOf(layout, worker, number);
  if (number % layout.db_size == 0) co_await EnsureDatabase(kv, database);
  co_await CreateTable(kv, database, NameOf(number), MetadataOf(layout));
}

Task<> CreateTableBatch(KvClient& kv, TableLayout layout, std::uint64_t batch, std::uint64_t worker,
                        std::uint64_t number) {
  const std::uint64_t generated = co_await NewTableId(kv);
  std::uint64_t database_id = 0;
  Txn txn;
  for (std::uint64_t i = 0; i < batch; ++i) {
    const std::uint64_t index = number * batch + i;
    if (i == 0 || index % layout.db_size == 0) {
      const DatabaseName database = DatabaseOf(layout, worker, index);
      database_id = co_await EnsureDatabase(kv, database);
    }
    AddTable({database_id, NameOf(index), generated * kTablesPerBatchMax + i}, MetadataOf(layout), txn);
  }
  co_await kv.Commit(std::move(txn));
}

Task<> GetRandomTable(KvClient& kv, TableLayout layout, std::uint64_t workers, std::uint64_t tables_per_worker,
                      Prng& random) {
  const std::uint64_t worker = random.Between(1, workers);
  const std::uint64_t index = random.Below(tables_per_worker);
  const DatabaseName database = DatabaseOf(layout, worker, index);
  co_await GetTable(kv, database, NameOf(index));
}

}  // namespace metasrv::loadgen
