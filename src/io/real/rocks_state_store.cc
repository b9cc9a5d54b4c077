#include "io/real/rocks_state_store.h"

#include <rocksdb/cache.h>
#include <rocksdb/db.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/statistics.h>
#include <rocksdb/table.h>

#include <cstdlib>
#include <map>
#include <mutex>
#include <utility>

#include "io/real/disk_space.h"
#include "io/real/frozen_env.h"
#include "io/real/install/generations.h"
#include "io/real/rocks_db.h"
#include "io/real/rocks_status.h"
#include "io/real/state_rows.h"
#include "io/real/table_files.h"
#include "io/real/worker.h"
#include "sm/buffered_bulk_write.h"

namespace metasrv::io {
namespace {

using Done = std::move_only_function<void(bool ok)>;

// More of them than this make the writer wait for the disk.
constexpr std::size_t kWaitingFilesMax = 8;
// A block stays in the cache only if it fits into its shard, and the index of a file is one block of megabytes. Few
// threads read, so one shard serves them all.
constexpr int kCacheShardBits = 0;

rocksdb::Options StateDbOptions(const RocksStateOptions& options) {
  rocksdb::BlockBasedTableOptions table;
  table.block_cache = rocksdb::NewLRUCache(options.block_cache_bytes, kCacheShardBits);
  table.filter_policy.reset(rocksdb::NewBloomFilterPolicy(10));
  // A record may be as large as thousands of blocks. It shares none with its neighbours, and the index has the first
  // and the last key of each block: who looks beside the record never reads it.
  table.block_size_deviation = 99;
  table.index_type = rocksdb::BlockBasedTableOptions::kBinarySearchWithFirstKey;
  table.index_shortening = rocksdb::BlockBasedTableOptions::IndexShorteningMode::kNoShortening;
  // Indexes and filters count against the cache, so that memory stays bounded however large the state grows.
  table.cache_index_and_filter_blocks = true;
  table.pin_l0_filter_and_index_blocks_in_cache = true;
  rocksdb::Options db = BaseOptions(options.env);
  db.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  db.write_buffer_size = options.table_bytes;  // of installed rows
  db.statistics = rocksdb::CreateDBStatistics();
  db.statistics->set_stats_level(rocksdb::StatsLevel::kExceptHistogramOrTimers);
  db.max_write_buffer_number = 4;
  // A compaction rewrites what the new files overlap, which with random keys is everything: so it is worth waiting for
  // several of them.
  db.level0_file_num_compaction_trigger = 12;
  db.compression = rocksdb::kLZ4Compression;
  db.level_compaction_dynamic_level_bytes = true;
  return db;
}

std::expected<std::shared_ptr<rocksdb::DB>, Error> OpenState(const RocksStateOptions& options) {
  if (!options.read_only) return OpenDb(StateDbOptions(options), options.directory);
  rocksdb::Options db_options = StateDbOptions(options);
  const auto env = std::make_shared<FrozenEnv>(*db_options.env, std::nullopt);
  db_options.env = env.get();
  auto db = OpenDbToRead(db_options, options.directory);
  if (!db) return std::unexpected(db.error());
  return std::shared_ptr<rocksdb::DB>(db->release(), [env](rocksdb::DB* closing) { delete closing; });
}

}  // namespace

class RocksStateStore::Impl final : public InstallHost {
 public:
  Impl(const RocksStateOptions& options, EventLoop& loop, std::shared_ptr<rocksdb::DB> db, StoredGenerations stored)
      : loop_(loop),
        on_durable_(options.on_durable),
        read_only_(options.read_only),
        db_(std::move(db)),
        alive_(std::make_shared<bool>(true)),
        rows_(options.table_bytes, db_, stored.current),
        files_(db_, StateDbOptions(options), rows_.views()),
        generations_(*this, db_, StateDbOptions(options), std::move(stored)) {}
  // What was written becomes durable while `worker_` ends.
  ~Impl() override {
    alive_.reset();
    if (read_only_ || failure()) return;
    FlushRows();
    worker_.Add([this] { static_cast<void>(FlushDatabase()); });
  }

  [[nodiscard]] rocksdb::DB& db() const { return *db_; }
  [[nodiscard]] const StateRows& rows() const { return rows_; }
  [[nodiscard]] Generations& generations() { return generations_; }

  // One atomic change of the current generation. False once anything failed (K6).
  bool Change(sm::WriteBatch batch) {
    if (read_only_) Poison(rocksdb::Status::NotSupported("it was opened to be read"), "write state");
    if (failure()) return false;
    rows_.Write(std::move(batch));
    if (rows_.is_due()) FlushRows();
    return true;
  }

  void Flush(Done done) {
    FlushRows();
    worker_.Add([this, done = std::move(done)]() mutable { Report(std::move(done), FlushDatabase()); });
  }

  void ShowGeneration(Generation generation) override {
    FlushRows();
    rows_.SwitchTo(generation);
  }

  void AddJob(Worker::Job job) override { worker_.Add(std::move(job)); }

  void Report(Done done, bool ok) override {
    loop_.Post([this, alive = std::weak_ptr(alive_), done = std::move(done), ok]() mutable {
      if (!alive.expired() && done) done(ok);
      if (!alive.expired() && ok && on_durable_) on_durable_();
    });
  }

  void Poison(const rocksdb::Status& status, const std::string& what) override {
    const std::lock_guard lock(mutex_);
    if (!failure_)
      failure_ = ExplainSpace(ToError(status, what + " in " + db_->GetName()), db_->GetName(), kFreeBytesMin);
  }

  [[nodiscard]] std::optional<Error> failure() const override {
    const std::lock_guard lock(mutex_);
    return failure_;
  }

 private:
  // Begins to make a file of what was written since the last call.
  void FlushRows() {
    std::optional<NewChanges> changes = rows_.TakeChanges();
    if (!changes) return;
    worker_.Add([this, changes = *std::move(changes)] { MakeFile(changes); }, kWaitingFilesMax);
  }

  void MakeFile(const NewChanges& changes) {
    if (failure()) return;
    auto base = files_.Add(changes);
    if (!base) return Poison(base.error(), "flush state");
    loop_.Post([this, alive = std::weak_ptr(alive_), upto = changes.upto, base = *std::move(base)] {
      if (!alive.expired()) rows_.OnDurable(upto, base);
    });
  }

  bool FlushDatabase() {
    if (failure()) return false;
    const rocksdb::Status status = db_->Flush(rocksdb::FlushOptions());
    if (!status.ok()) Poison(status, "flush state");
    return status.ok();
  }

  EventLoop& loop_;
  const std::function<void()> on_durable_;
  const bool read_only_;
  const std::shared_ptr<rocksdb::DB> db_;
  std::shared_ptr<bool> alive_;
  StateRows rows_;

  mutable std::mutex mutex_;
  std::optional<Error> failure_;

  TableFiles files_;  // the worker's
  Generations generations_;
  Worker worker_{"state-flush"};  // last: its jobs use the rest
};

std::expected<std::unique_ptr<RocksStateStore>, Error> RocksStateStore::Open(const RocksStateOptions& options,
                                                                             EventLoop& loop) {
  auto db = OpenState(options);
  if (!db) return std::unexpected(db.error());
  auto stored = RecoverGenerations(**db, options.read_only);
  if (!stored) return std::unexpected(stored.error());
  return std::unique_ptr<RocksStateStore>(
      new RocksStateStore(std::make_unique<Impl>(options, loop, *std::move(db), *std::move(stored))));
}

RocksStateStore::RocksStateStore(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
RocksStateStore::~RocksStateStore() = default;

std::optional<std::string> RocksStateStore::Get(std::string_view key) const { return impl_->rows().Get(key); }

std::unique_ptr<sm::Iterator> RocksStateStore::Scan(std::string_view lower, std::string_view upper) const {
  return impl_->rows().View()->Scan(lower, upper);
}

bool RocksStateStore::Write(sm::WriteBatch batch) { return impl_->Change(std::move(batch)); }

std::unique_ptr<sm::BulkWrite> RocksStateStore::NewBulkWrite() {
  return std::make_unique<sm::BufferedBulkWrite>(
      *this, [this, before = impl_->rows().generation()] { return impl_->rows().generation() != before; });
}

void RocksStateStore::Flush(Done done) { impl_->Flush(std::move(done)); }
std::shared_ptr<const sm::Snapshot> RocksStateStore::NewSnapshot() const { return impl_->rows().View(); }
std::unique_ptr<sm::Installer> RocksStateStore::NewInstaller() { return impl_->generations().NewInstaller(); }
std::optional<std::string> RocksStateStore::Staged() const { return impl_->generations().Staged(); }
std::unique_ptr<sm::Installer> RocksStateStore::ResumeInstaller() { return impl_->generations().ResumeInstaller(); }
StateFileStats RocksStateStore::FileStats() const {
  std::map<std::string, std::string> found;
  if (!impl_->db().GetMapProperty(rocksdb::DB::Properties::kAggregatedTableProperties, &found)) return {};
  const auto number = [&found](const char* name) -> std::uint64_t {
    const auto value = found.find(name);
    return value == found.end() ? 0 : std::strtoull(value->second.c_str(), nullptr, 10);
  };
  const auto& counts = *impl_->db().GetOptions().statistics;
  return {number("data_size"),
          number("index_size"),
          number("num_data_blocks"),
          number("num_entries"),
          counts.getTickerCount(rocksdb::BLOCK_CACHE_DATA_HIT),
          counts.getTickerCount(rocksdb::BLOCK_CACHE_DATA_MISS)};
}
std::optional<Error> RocksStateStore::failure() const { return impl_->failure(); }

}  // namespace metasrv::io
