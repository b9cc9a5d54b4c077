#include "io/real/rocks_state_store.h"

#include <rocksdb/db.h>
#include <rocksdb/statistics.h>

#include <atomic>
#include <cstdlib>
#include <map>
#include <mutex>
#include <utility>

#include "common/check.h"
#include "io/real/disk_space.h"
#include "io/real/install/generations.h"
#include "io/real/rocks_status.h"
#include "io/real/state/bulk_files.h"
#include "io/real/state/compactor.h"
#include "io/real/state/database.h"
#include "io/real/state/external_file.h"
#include "io/real/state_rows.h"
#include "io/real/table_files.h"
#include "io/real/worker.h"

namespace metasrv::io {
namespace {

using Done = std::move_only_function<void(bool ok)>;

// A writer that ignores IsBacklogged blocks while this many jobs wait for the disk.
constexpr std::size_t kWaitingJobsMax = 4;

}  // namespace

class RocksStateStore::Impl final : public InstallHost {
 public:
  Impl(const RocksStateOptions& options, EventLoop& loop, std::shared_ptr<StateDatabase> database,
       StoredGenerations stored)
      : loop_(loop),
        on_durable_(options.on_durable),
        read_only_(options.read_only),
        database_(std::move(database)),
        db_(database_->db),
        alive_(std::make_shared<bool>(true)),
        files_(database_, views_, cleanup_),
        rows_(options.table_bytes, files_.Freeze(stored.current), views_, cleanup_),
        compactor_(read_only_ ? nullptr : StartCompactor(options)),
        generations_(*this, db_, database_->options, std::move(stored)) {}
  // What was written becomes durable while `worker_` ends.
  ~Impl() override {
    alive_.reset();
    if (read_only_) return;
    compactor_->ReleaseWaiters();
    if (failure()) return;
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
    const std::size_t waiting_max = rows_.is_backlogged() ? kWaitingJobsMax : SIZE_MAX;
    rows_.Write(std::move(batch));
    is_written_.store(true, std::memory_order_relaxed);
    if (rows_.is_due()) QueueFlush(rows_.TakeChanges(), waiting_max);
    return true;
  }

  [[nodiscard]] std::unique_ptr<BulkFiles> NewBulkFiles() const {
    return std::make_unique<BulkFiles>(*database_, rows_.generation(), cleanup_);
  }

  void CommitBulk(std::unique_ptr<BulkFiles> parts, Done done) {
    if (read_only_) Poison(rocksdb::Status::NotSupported("it was opened to be read"), "write state");
    if (failure() || parts->generation() != rows_.generation()) return Flush(std::move(done));
    QueueFlush(rows_.BeginBulk());
    worker_.Add(
        [this, parts = std::move(parts), done = std::move(done)]() mutable { Ingest(*parts, std::move(done)); });
  }

  void Flush(Done done) {
    FlushRows();
    worker_.Add([this, done = std::move(done)]() mutable { Report(std::move(done), FlushDatabase()); });
  }

  void ShowGeneration(Generation generation) override {
    FlushRows();
    rows_.SwitchTo(files_.Freeze(generation));
    if (compactor_) compactor_->OnSwitched(generation);
  }

  void AddJob(Worker::Job job) override { worker_.Add(std::move(job)); }

  void Report(Done done, bool ok) override {
    loop_.Post([this, alive = is_alive_, done = std::move(done), ok]() mutable {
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
  [[nodiscard]] std::unique_ptr<Compactor> StartCompactor(const RocksStateOptions& options) {
    return std::make_unique<Compactor>(
        *database_, rows_.generation(),
        Compactor::Options{.table_bytes = options.table_bytes,
                           .reclaim_interval = options.reclaim_interval,
                           .before_round = [this](bool is_hinted) { PrepareRound(is_hinted); },
                           .on_failure = [this](const rocksdb::Status& status) { Poison(status, "compact state"); }});
  }

  // On the compactor's thread. Compaction sees only what is flushed, and keeps what the store's own snapshot reads. So
  // the loop flushes and renews that snapshot, also when the last change was an installer's.
  void PrepareRound(bool is_hinted) {
    const bool is_written = is_written_.exchange(false, std::memory_order_relaxed);
    const std::uint64_t sequence = db_->GetLatestSequenceNumber();
    if (std::exchange(round_sequence_, sequence) == sequence && !is_written && !is_hinted) return;
    loop_.Post([this, alive = is_alive_, is_hinted] {
      if (alive.expired()) return;
      QueueFlush(is_hinted || rows_.has_many_tombstones() ? rows_.TakeChangesAndEvict() : rows_.TakeChanges());
    });
  }

  // Begins to make a file of what was written since the last call.
  void FlushRows() {
    if (rows_.has_changes()) QueueFlush(rows_.TakeChanges());
  }

  void QueueFlush(NewChanges changes, std::size_t waiting_max = SIZE_MAX) {
    worker_.Add([this, changes = std::move(changes)] { MakeFile(changes); }, waiting_max);
  }

  void MakeFile(const NewChanges& changes) {
    if (failure()) return;
    const bool has_rows = changes.after < changes.upto;
    if (has_rows) compactor_->WaitForLevel0();
    auto base = files_.Add(changes);
    if (!base) return Poison(base.error(), "flush state");
    loop_.Post([this, alive = is_alive_, upto = changes.upto, base = *std::move(base)] {
      if (!alive.expired()) rows_.OnDurable(upto, base);
    });
    if (has_rows) compactor_->OnFlushed();
  }

  void Ingest(BulkFiles& parts, Done done) {
    if (!failure()) {
      if (const rocksdb::Status status = parts.Ingest(*db_); !status.ok()) Poison(status, "write state");
    }
    const bool ok = !failure();
    Report(
        [this, base = files_.Freeze(parts.generation()), done = std::move(done)](bool is_ingested) mutable {
          if (is_ingested) ShowBulk(base);
          done(is_ingested);
        },
        ok);
  }

  void ShowBulk(const std::shared_ptr<const FrozenRows>& base) {
    rows_.EndBulk(base);
    // Replaces the small table that took the writes meanwhile.
    QueueFlush(rows_.TakeChangesAndEvict());
    compactor_->ReclaimNow();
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
  const std::shared_ptr<StateDatabase> database_;
  const std::shared_ptr<rocksdb::DB> db_;
  std::shared_ptr<bool> alive_;                  // the loop's
  const std::weak_ptr<bool> is_alive_ = alive_;  // for other threads to copy

  mutable std::mutex mutex_;
  std::optional<Error> failure_;

  const std::shared_ptr<Worker> cleaner_ = std::make_shared<Worker>("state-cleanup");
  const Cleanup cleanup_{cleaner_};
  const std::shared_ptr<StateViews> views_ = std::make_shared<StateViews>();
  TableFiles files_;  // only the worker adds
  StateRows rows_;

  std::atomic<bool> is_written_ = false;        // since the compactor's last round
  std::uint64_t round_sequence_ = 0;            // the compactor's: RocksDB's sequence number at that round
  const std::unique_ptr<Compactor> compactor_;  // null when read-only; stops after the last flush

  Generations generations_;
  Worker worker_{"state-flush"};  // last: its jobs use the rest
};

class RocksStateStore::Bulk final : public sm::BulkWrite {
 public:
  explicit Bulk(Impl& store) : store_(store), parts_(store.NewBulkFiles()) {}

  void Add(sm::WriteBatch part) override {
    CHECK(parts_ != nullptr);
    parts_->Add(std::move(part));
  }
  void Commit(Done done) override {
    CHECK(parts_ != nullptr);
    store_.CommitBulk(std::move(parts_), std::move(done));
  }

 private:
  Impl& store_;
  std::unique_ptr<BulkFiles> parts_;  // null after Commit
};

std::expected<std::unique_ptr<RocksStateStore>, Error> RocksStateStore::Open(const RocksStateOptions& options,
                                                                             EventLoop& loop) {
  auto database = StateDatabase::Open(options);
  if (!database) return std::unexpected(database.error());
  rocksdb::DB& db = *(*database)->db;
  if (!options.read_only) {
    const rocksdb::Status status = DeleteExternalFiles(db);
    if (!status.ok()) return std::unexpected(ToError(status, "clean up state"));
  }
  auto stored = RecoverGenerations(db, options.read_only);
  if (!stored) return std::unexpected(stored.error());
  return std::unique_ptr<RocksStateStore>(
      new RocksStateStore(std::make_unique<Impl>(options, loop, *std::move(database), *std::move(stored))));
}

RocksStateStore::RocksStateStore(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
RocksStateStore::~RocksStateStore() = default;

std::optional<std::string> RocksStateStore::Get(std::string_view key) const { return impl_->rows().Get(key); }

std::unique_ptr<sm::Iterator> RocksStateStore::Scan(std::string_view lower, std::string_view upper) const {
  return impl_->rows().View()->Scan(lower, upper);
}

std::expected<std::optional<std::string>, sm::WouldBlock> RocksStateStore::TryGet(std::string_view key) const {
  return impl_->rows().TryGet(key);
}

std::unique_ptr<sm::Iterator> RocksStateStore::TryScan(std::string_view lower, std::string_view upper) const {
  return impl_->rows().View()->TryScan(lower, upper);
}

void RocksStateStore::GetMany(std::span<const std::string> keys, const RowVisitor& visit) const {
  impl_->rows().View()->GetMany(keys, visit);
}

bool RocksStateStore::Write(sm::WriteBatch batch) { return impl_->Change(std::move(batch)); }
bool RocksStateStore::IsBacklogged() const { return impl_->rows().is_backlogged(); }
std::unique_ptr<sm::BulkWrite> RocksStateStore::NewBulkWrite() { return std::make_unique<Bulk>(*impl_); }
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
