#include "io/real/rocks/database.h"

#include <rocksdb/statistics.h>

#include <utility>

#include "common/result.h"
#include "io/real/rocks/compaction_guard.h"
#include "io/real/rocks/directory_guard.h"
#include "io/real/rocks/file_samples.h"
#include "io/real/rocks/frozen_env.h"
#include "io/real/rocks/ingestion_guard.h"
#include "io/real/rocks/manifest_guard.h"
#include "io/real/rocks/read_limit.h"
#include "io/real/rocks/rocks_db.h"
#include "io/real/rocks/rocks_status.h"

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
  // Obsolete files are deleted in the background, because the last reader to release one may be the event loop.
  db.avoid_unnecessary_blocking_io = true;
  // Limits writeback in flight: an fsync of the Raft log on the same disk waits behind all of it. Smaller
  // steps spread that delay over more commits, and do not lower their p99.
  db.bytes_per_sync = std::uint64_t{1} << 20U;
  db.strict_bytes_per_sync = true;
  // RocksDB would preallocate more than a table needs and free the rest at its close, in one unpaced discard.
  db.allow_fallocate = false;
  // The Compactor picks all compactions.
  db.disable_auto_compactions = true;
  db.compaction_readahead_size = std::size_t{128} << 10U;
  // These two options keep ingestion from putting a file into an empty level above the highest run, which the Compactor
  // needs for the next run.
  db.level_compaction_dynamic_level_bytes = true;
  db.max_bytes_for_level_base = std::uint64_t{1} << 50U;
  db.max_open_files = options.open_files_max.value_or(-1);
  // Use one shard, because each shard of the table cache rounds up its share of max_open_files.
  if (options.open_files_max) db.table_cache_numshardbits = 0;
  return db;
}

// The environment of a writable database. Its file system wrappers work around defects of RocksDB.
class GuardedEnv final : public rocksdb::EnvWrapper {
 public:
  GuardedEnv(rocksdb::Env& base, const std::shared_ptr<rocksdb::FileSystem>& files, const StateDatabase& database)
      : EnvWrapper(&base) {
    const auto fail_read = [&database](const rocksdb::Status& status) { database.FailRead(status); };
    file_system_ = NewManifestGuard(NewIngestionGuard(NewCompactionGuard(files), fail_read));
    system_clock_ = base.GetSystemClock();
  }
};

Result<std::shared_ptr<rocksdb::Env>> MakeEnv(const RocksStateOptions& options, const StateDatabase& database) {
  std::shared_ptr<rocksdb::Env> env = NewReadLimitEnv(options.env != nullptr ? *options.env : *rocksdb::Env::Default());
  const auto delete_before_base = [env](rocksdb::Env* outer) { delete outer; };
  if (options.read_only) return std::shared_ptr<rocksdb::Env>(new FrozenEnv(*env, std::nullopt), delete_before_base);
  ASSIGN_OR_RETURN(const auto files, NewDirectoryGuard(env->GetFileSystem(), options.directory));
  return std::shared_ptr<rocksdb::Env>(new GuardedEnv(*env, files, database), delete_before_base);
}

// Returns the error of the last failed file system call if there is one, because RocksDB's open reports some such
// failures as an invalid argument or as corruption.
Error WithCause(const Error& error, const ReadFailureWatch& reads) {
  const bool may_hide_cause = error.kind == ErrorKind::kIncompatible || error.kind == ErrorKind::kCorrupt;
  if (!may_hide_cause || reads.status().ok()) return error;
  return ToError(reads.status(), error.detail + "; the last failed call");
}

}  // namespace

std::expected<std::shared_ptr<StateDatabase>, Error> StateDatabase::Open(const RocksStateOptions& options) {
  auto database = std::make_shared<StateDatabase>();
  ASSIGN_OR_RETURN(database->env, MakeEnv(options, *database));
  database->on_bad_read = options.on_bad_read;
  database->cutter = std::make_shared<FileCutter>();
  database->index_layout = std::make_shared<IndexLayout>(options.block_cache_bytes);
  database->options = DbOptions(options, *database);
  const ReadFailureWatch reads;
  auto db = options.read_only ? OpenDbToRead(database->options, options.directory)
                              : OpenDb(database->options, options.directory);
  if (!db) return std::unexpected(WithCause(db.error(), reads));
  database->db = {db->release(), [env = database->env](rocksdb::DB* closing) { delete closing; }};
  return database;
}

void StateDatabase::FailRead(const rocksdb::Status& status) const {
  const std::string what = "read state in " + db->GetName();
  if (on_bad_read) on_bad_read(ToError(status, what));
  DieOfBadRead(status, what);
}

SpareCursor::Loan SpareCursor::Take(std::uint64_t owner) {
  const MutexLock lock(mutex_);
  return {owner == owner_ ? std::move(cursor_) : nullptr, epoch_};
}

void SpareCursor::Return(std::uint64_t owner, Loan loan) {
  const MutexLock lock(mutex_);
  if (loan.epoch != epoch_ || loan.cursor->blocked()) return;
  cursor_.swap(loan.cursor);
  owner_ = owner;
}

void SpareCursor::Drop() {
  std::unique_ptr<DbCursor> dropped;  // destroyed after the unlock
  const MutexLock lock(mutex_);
  dropped.swap(cursor_);
  ++epoch_;
}

}  // namespace metasrv::io
