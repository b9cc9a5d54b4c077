#include "io/real/state/database.h"

#include <rocksdb/statistics.h>

#include <utility>

#include "io/real/frozen_env.h"
#include "io/real/rocks_db.h"
#include "io/real/state/file_samples.h"
#include "io/real/state/read_limit.h"

namespace metasrv::io {
namespace {

rocksdb::Options DbOptions(const RocksStateOptions& options, const StateDatabase& database) {
  rocksdb::Options db = BaseOptions(database.env.get());
  db.table_factory = database.index_layout;
  db.table_properties_collector_factories.push_back(NewFileSampler());
  db.sst_partitioner_factory = database.cutter;
  db.compression = rocksdb::kLZ4Compression;
  db.write_buffer_size = options.table_bytes;
  db.statistics = rocksdb::CreateDBStatistics();
  db.statistics->set_stats_level(rocksdb::StatsLevel::kExceptHistogramOrTimers);
  // The reader that releases a replaced file last may be the event loop.
  db.avoid_unnecessary_blocking_io = true;
  // Limits writeback in flight: an fsync of the Raft log on the same disk waits behind all of it.
  db.bytes_per_sync = std::uint64_t{1} << 20U;
  db.strict_bytes_per_sync = true;
  // The Compactor picks all compactions.
  db.disable_auto_compactions = true;
  db.compaction_readahead_size = std::size_t{128} << 10U;
  // With these two, ingestion never puts a file into an empty level above the highest run, which is the Compactor's.
  db.level_compaction_dynamic_level_bytes = true;
  db.max_bytes_for_level_base = std::uint64_t{1} << 50U;
  return db;
}

std::shared_ptr<rocksdb::Env> MakeEnv(const RocksStateOptions& options) {
  std::shared_ptr<rocksdb::Env> env = NewReadLimitEnv(options.env != nullptr ? *options.env : *rocksdb::Env::Default());
  if (!options.read_only) return env;
  return {new FrozenEnv(*env, std::nullopt), [env](rocksdb::Env* frozen) { delete frozen; }};
}

}  // namespace

std::expected<std::shared_ptr<StateDatabase>, Error> StateDatabase::Open(const RocksStateOptions& options) {
  auto database = std::make_shared<StateDatabase>();
  database->env = MakeEnv(options);
  database->cutter = std::make_shared<FileCutter>();
  database->block_cache = std::make_unique<BlockCache>(options.block_cache_bytes, options.allocate_block);
  database->index_layout = std::make_shared<IndexLayout>(*database->block_cache);
  database->options = DbOptions(options, *database);
  auto db = options.read_only ? OpenDbToRead(database->options, options.directory)
                              : OpenDb(database->options, options.directory);
  if (!db) return std::unexpected(db.error());
  database->db = {db->release(), [env = database->env](rocksdb::DB* closing) { delete closing; }};
  return database;
}

SpareCursor::Loan SpareCursor::Take(std::uint64_t owner) {
  const std::lock_guard lock(mutex_);
  return {owner == owner_ ? std::move(cursor_) : nullptr, epoch_};
}

void SpareCursor::Return(std::uint64_t owner, Loan loan) {
  const std::lock_guard lock(mutex_);
  if (loan.epoch != epoch_ || loan.cursor->blocked()) return;
  cursor_.swap(loan.cursor);
  owner_ = owner;
}

void SpareCursor::Drop() {
  std::unique_ptr<DbCursor> dropped;  // destroyed after the unlock
  const std::lock_guard lock(mutex_);
  dropped.swap(cursor_);
  ++epoch_;
}

}  // namespace metasrv::io
