#include "io/real/rocks/rocks_engine.h"

#include <rocksdb/convenience.h>
#include <rocksdb/db.h>
#include <rocksdb/statistics.h>

#include <cstdlib>
#include <map>
#include <utility>

#include "common/result.h"
#include "io/mutex.h"
#include "io/real/posix/os_clock.h"
#include "io/real/posix/posix_file_system.h"
#include "io/real/posix/thread_workers.h"
#include "io/real/rocks/compactor.h"
#include "io/real/rocks/database.h"
#include "io/real/rocks/db_snapshot.h"
#include "io/real/rocks/external_file.h"
#include "io/real/rocks/read_limit.h"
#include "io/real/rocks/rocks_status.h"
#include "io/real/rocks/sst_batch.h"

namespace metasrv::io {
namespace {

// A dummy row that Drop writes with each range tombstone, and that is never read. RocksDB 7.8 fails an assertion on a
// disk error in a compaction that contains only a range tombstone.
constexpr std::string_view kDroppedRow = "dropped";

// Write and Drop go to RocksDB's memtable, without a write-ahead log.
class RocksEngine final : public stores::StateEngine {
 public:
  RocksEngine(std::shared_ptr<StateDatabase> database, const RocksStateOptions& options)
      : database_(std::move(database)),
        db_(*database_->db),
        table_bytes_(options.table_bytes),
        reclaim_interval_(options.reclaim_interval) {}

  Result<std::optional<std::string>> Get(stores::Generation generation, std::string_view key) override {
    std::string value;
    const rocksdb::Status status = db_.Get({}, stores::RowKey(generation, key), &value);
    if (status.IsNotFound()) return std::nullopt;
    if (!status.ok()) return std::unexpected(ToError(status));
    return value;
  }

  std::unique_ptr<const stores::FrozenRows> Freeze(stores::Generation generation) override {
    return std::make_unique<DbSnapshot>(database_, generation);
  }

  std::unique_ptr<stores::SortedFiles> NewFiles(stores::FileUse use) override {
    return std::make_unique<SstBatch>(*database_, use);
  }

  Result<void> Write(stores::Generation generation, std::span<const stores::RowChange> changes) override {
    rocksdb::WriteBatch batch;
    std::string key = stores::GenerationPrefix(generation);
    for (const stores::RowChange& change : changes) {
      key.replace(sizeof(stores::Generation), std::string::npos, change.key);
      const rocksdb::Status status = change.value ? batch.Put(key, *change.value) : batch.Delete(key);
      if (!status.ok()) return ToResult(status);
    }
    return WriteToMemtable(batch);
  }

  // Writes a range tombstone, unless the range has no rows. The compactor flushes the tombstone and reclaims the space.
  Result<void> Drop(stores::Generation first, stores::Generation end) override {
    if (first >= end) return {};
    const std::string lower = stores::GenerationPrefix(first);
    const std::string upper = stores::GenerationPrefix(end);
    const rocksdb::Slice bound(upper);
    rocksdb::ReadOptions options;
    options.iterate_upper_bound = &bound;
    const ReadFailureWatch reads;
    const std::unique_ptr<rocksdb::Iterator> found(db_.NewIterator(options));
    found->Seek(lower);
    if (!reads.status().ok()) return ToResult(reads.status());
    if (!found->Valid()) return ToResult(found->status());
    rocksdb::WriteBatch batch;
    rocksdb::Status status = batch.Put(stores::RowKey(stores::kNoGeneration, kDroppedRow), lower);
    if (status.ok()) status = batch.DeleteRange(lower, upper);
    return status.ok() ? WriteToMemtable(batch) : ToResult(status);
  }

  // DeleteFilesInRange ignores snapshots, so the generation must have none. Drop then covers the rows in the remaining
  // files.
  Result<void> DropUnread(stores::Generation generation) override {
    const std::string lower = stores::GenerationPrefix(generation);
    const std::string upper = stores::GenerationPrefix(generation + 1);
    const rocksdb::Slice begin(lower);
    const rocksdb::Slice end(upper);
    MutexLock manifest(database_->manifest_mutex);
    const rocksdb::Status status =
        rocksdb::DeleteFilesInRange(&db_, db_.DefaultColumnFamily(), &begin, &end, /*include_end=*/false);
    manifest.Unlock();
    return status.ok() ? Drop(generation, generation + 1) : ToResult(status);
  }

  Result<void> Flush() override {
    const MutexLock manifest(database_->manifest_mutex);
    return ToResult(db_.Flush(rocksdb::FlushOptions()));
  }

  std::unique_ptr<stores::BackgroundCompaction> StartCompaction(stores::Generation generation,
                                                                stores::CompactionHooks hooks) override {
    return std::make_unique<Compactor>(*database_, generation,
                                       Compactor::Options{table_bytes_, reclaim_interval_, std::move(hooks)});
  }

  [[nodiscard]] stores::StateFileStats FileStats() const override {
    std::map<std::string, std::string> found;
    if (!db_.GetMapProperty(rocksdb::DB::Properties::kAggregatedTableProperties, &found)) return {};
    const auto number = [&found](const char* name) -> std::uint64_t {
      const auto value = found.find(name);
      return value == found.end() ? 0 : std::strtoull(value->second.c_str(), nullptr, 10);
    };
    const rocksdb::Statistics& counts = *database_->options.statistics;
    return {number("data_size"),
            number("index_size"),
            number("num_data_blocks"),
            number("num_entries"),
            counts.getTickerCount(rocksdb::BLOCK_CACHE_DATA_HIT),
            counts.getTickerCount(rocksdb::BLOCK_CACHE_DATA_MISS)};
  }

  [[nodiscard]] Result<std::map<std::string, std::uint64_t>> LiveFiles() const override {
    std::vector<std::string> names;
    std::uint64_t manifest_bytes = 0;
    RETURN_IF_ERROR(ToResult(db_.GetLiveFiles(names, &manifest_bytes, /*flush_memtable=*/false)));
    std::map<std::string, std::uint64_t> files;
    for (const std::string& name : names) {
      if (!name.starts_with("/OPTIONS-"))
        files[directory() + name] = name.starts_with("/MANIFEST-") ? manifest_bytes : 1;
    }
    return files;
  }

  [[nodiscard]] const std::string& directory() const override { return db_.GetName(); }

 private:
  // A write that finds the memtable full starts a flush, which must end before the lock is released.
  Result<void> WriteToMemtable(rocksdb::WriteBatch& batch) {
    rocksdb::WriteOptions without_wal;
    without_wal.disableWAL = true;
    const MutexLock manifest(database_->manifest_mutex);
    RETURN_IF_ERROR(ToResult(db_.Write(without_wal, &batch)));
    std::uint64_t flushing = 0;
    db_.GetIntProperty(rocksdb::DB::Properties::kNumImmutableMemTable, &flushing);
    return flushing > 0 ? ToResult(db_.Flush(rocksdb::FlushOptions())) : Result<void>();
  }

  const std::shared_ptr<StateDatabase> database_;
  rocksdb::DB& db_;
  const std::size_t table_bytes_;
  const std::chrono::milliseconds reclaim_interval_;
};

}  // namespace

Result<std::shared_ptr<stores::StateEngine>> OpenRocksEngine(const RocksStateOptions& options) {
  ASSIGN_OR_RETURN(auto database, StateDatabase::Open(options));
  if (!options.read_only) {
    const rocksdb::Status status = DeleteExternalFiles(*database->db);
    if (!status.ok()) return std::unexpected(ToError(status, "clean up state"));
  }
  return std::make_shared<RocksEngine>(std::move(database), options);
}

Result<std::unique_ptr<stores::StateStore>> OpenRocksState(const RocksStateOptions& options, EventLoop& loop) {
  static const OsClock kClock;
  ASSIGN_OR_RETURN(auto engine, OpenRocksEngine(options));
  return stores::StateStore::Open({.table_bytes = options.table_bytes,
                                   .read_only = options.read_only,
                                   .writes_may_block = options.writes_may_block,
                                   .on_durable = options.on_durable},
                                  std::move(engine), {PosixFileSystem(), ThreadWorkers(), kClock, loop, /*seed=*/0});
}

}  // namespace metasrv::io
