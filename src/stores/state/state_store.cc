#include "stores/state/state_store.h"

#include <algorithm>
#include <atomic>
#include <utility>

#include "common/check.h"
#include "common/result.h"
#include "io/lifetime.h"
#include "io/mutex.h"
#include "stores/disk_space.h"
#include "stores/knobs.h"
#include "stores/state/flush_queue.h"
#include "stores/state/generations.h"
#include "stores/state/state_rows.h"
#include "stores/state/table_files.h"

namespace metasrv::stores {

class StateStore::Impl final : public InstallHost {
 public:
  Impl(const StateOptions& options, std::shared_ptr<StateEngine> engine, const io::StorageEnv& env,
       StoredGenerations stored)
      : options_(options),
        file_system_(env.files),
        loop_(env.loop),
        engine_(std::move(engine)),
        cleaner_(env.workers.Start("state-cleanup")),
        files_(*engine_, views_, cleanup_),
        rows_(options.table_bytes, files_.Freeze(stored.current), views_, cleanup_),
        compaction_(options.read_only ? nullptr : StartCompaction()),
        generations_(*this, *engine_, env.workers.Start("state-install"), std::move(stored)),
        flushes_(env.workers.Start("state-flush")) {}
  // Queues a last flush, which completes in the destructor of `flushes_`.
  ~Impl() override {
    lifetime_.End();
    if (compaction_) compaction_->ReleaseWaiters();
    generations_.WaitForJobs();
    if (options_.read_only || failure()) return;
    FlushRows();
    flushes_.Add([this] { FlushEngine(); });
  }

  [[nodiscard]] StateEngine& engine() const { return *engine_; }
  [[nodiscard]] const StateRows& rows() const { return rows_; }
  [[nodiscard]] Generations& generations() { return generations_; }

  // Applies one batch atomically to the current generation. Returns false once the store has failed (storage.md, K6).
  bool Change(auto batch) {
    if (!IsWritable()) return false;
    const bool waits = options_.writes_may_block && rows_.is_backlogged();
    rows_.Write(std::move(batch));
    is_written_.store(true, std::memory_order_relaxed);
    if (!rows_.is_flush_due()) return true;
    if (waits) flushes_.WaitForJobs(knobs.unfinished_flushes_max);
    QueueFlush(rows_.TakeChanges());
    return true;
  }

  [[nodiscard]] std::shared_ptr<SortedFiles> NewBulkFiles() const {
    return cleanup_.Share(engine_->NewFiles(FileUse::kChanges));
  }

  [[nodiscard]] std::size_t table_bytes() const { return options_.table_bytes; }
  [[nodiscard]] const Cleanup& cleanup() const { return cleanup_; }

  void CommitPrepared(PreparedRows rows, Generation generation, Done done) {
    loop_.Post(lifetime_.Guard([this, rows = std::move(rows), generation, done = std::move(done)]() mutable {
      if (!IsWritable() || generation != rows_.generation()) return Flush(std::move(done));
      FlushRows();
      const bool is_mass_deletion = rows.tombstones > knobs.skips_without_hint_max;
      const bool is_written = Change(std::move(rows));
      if (is_mass_deletion) compaction_->ReclaimNow();
      done(is_written);
    }));
  }

  void CommitBulk(std::shared_ptr<SortedFiles> parts, Generation generation, Done done) {
    if (!IsWritable() || generation != rows_.generation()) return Flush(std::move(done));
    QueueFlush(rows_.BeginBulk());
    QueueBehindLog([this, parts = std::move(parts), generation, done = std::move(done)]() mutable {
      IngestBulk(*parts, generation, std::move(done));
    });
  }

  void Flush(Done done) {
    FlushRows();
    flushes_.Add([this, done = std::move(done)]() mutable {
      FlushEngine();
      Report(std::move(done), !failure());
    });
  }

  [[nodiscard]] std::shared_ptr<const FrozenRows> Freeze(Generation generation) const override {
    return files_.Freeze(generation);
  }

  void ActivateGeneration(std::shared_ptr<const FrozenRows> base) override {
    FlushRows();
    rows_.SwitchTo(std::move(base));
    if (compaction_) compaction_->OnSwitched(rows_.generation());
  }

  [[nodiscard]] FlushQueue& flushes() override { return flushes_; }

  void Report(Done done, bool ok) override {
    loop_.Post([this, alive = lifetime_.Watch(), done = std::move(done), ok]() mutable {
      if (!alive.expired() && done) done(ok);
      if (!alive.expired() && ok && options_.on_durable) options_.on_durable();
    });
  }

  // ExplainSpace queries the file system, so it runs outside the lock, which the loop takes for every write.
  void Poison(io::Error error, std::string_view what) override {
    error.detail = std::string(what) + " in " + engine_->directory() + ": " + error.detail;
    error = ExplainSpace(file_system_, std::move(error), engine_->directory(), kFreeBytesMin);
    const io::MutexLock lock(mutex_);
    if (!failure_) failure_ = std::move(error);
  }

  [[nodiscard]] std::optional<io::Error> failure() const override {
    const io::MutexLock lock(mutex_);
    return failure_;
  }

 private:
  [[nodiscard]] bool IsWritable() {
    if (options_.read_only) {
      Poison({io::ErrorKind::kIncompatible, "Not implemented: it was opened to be read"}, "write state");
    }
    return !failure();
  }

  [[nodiscard]] std::unique_ptr<BackgroundCompaction> StartCompaction() {
    return engine_->StartCompaction(
        rows_.generation(),
        {.before_round = [this](bool is_hinted, bool has_changed) { PrepareRound(is_hinted, has_changed); },
         .on_failure = [this](io::Error error) { Poison(std::move(error), "compact state"); }});
  }

  // Called on any thread before a compaction round. Compaction sees only flushed rows, and keeps whatever the store's
  // own snapshot reads. So the loop flushes and renews that snapshot, even if the last change came from an installer.
  void PrepareRound(bool is_hinted, bool has_changed) {
    const bool is_written = is_written_.exchange(false, std::memory_order_relaxed);
    if (!has_changed && !is_written && !is_hinted) return;
    loop_.Post(lifetime_.Guard([this, is_hinted] {
      QueueFlush(is_hinted || rows_.has_many_tombstones() ? rows_.TakeChangesAndEvict() : rows_.TakeChanges());
    }));
  }

  // Queues a flush of the changes since the last one, if there are any.
  void FlushRows() {
    if (rows_.has_changes()) QueueFlush(rows_.TakeChanges());
  }

  void QueueFlush(NewChanges changes) {
    QueueBehindLog([this, changes = std::move(changes)] { MakeFile(changes); });
  }

  void QueueBehindLog(io::Closure job) {
    if (options_.log_barrier == nullptr) return flushes_.Add(std::move(job));
    options_.log_barrier->AfterIssued([this, ticket = flushes_.Hold(std::move(job))] { flushes_.Release(ticket); });
  }

  void MakeFile(const NewChanges& changes) {
    if (failure()) return;
    const bool has_rows = changes.after < changes.upto;
    if (has_rows) compaction_->WaitForBacklog();
    auto base = files_.Add(changes);
    if (!base) return Poison(base.error(), "flush state");
    loop_.Post(lifetime_.Guard([this, upto = changes.upto, base = *std::move(base)] { rows_.OnDurable(upto, base); }));
    if (has_rows) compaction_->OnFlushed();
  }

  void IngestBulk(SortedFiles& parts, Generation generation, Done done) {
    if (!failure()) parts.Ingest();
    if (const io::Result<void> ingested = parts.status(); !ingested) Poison(ingested.error(), "write state");
    const bool ok = !failure();
    Report(
        [this, base = files_.Freeze(generation), done = std::move(done)](bool is_ingested) mutable {
          if (is_ingested) MakeBulkVisible(base);
          done(is_ingested);
        },
        ok);
  }

  void MakeBulkVisible(const std::shared_ptr<const FrozenRows>& base) {
    rows_.EndBulk(base);
    // Replace the small table that took the writes during the bulk write.
    QueueFlush(rows_.TakeChangesAndEvict());
    compaction_->ReclaimNow();
  }

  void FlushEngine() {
    if (failure()) return;
    if (const io::Result<void> flushed = engine_->Flush(); !flushed) Poison(flushed.error(), "flush state");
  }

  const StateOptions options_;
  io::FileSystem& file_system_;
  io::EventLoop& loop_;
  const std::shared_ptr<StateEngine> engine_;
  io::Lifetime lifetime_;

  mutable io::Mutex mutex_;
  std::optional<io::Error> failure_ ABSL_GUARDED_BY(mutex_);

  const std::shared_ptr<io::Worker> cleaner_;
  const Cleanup cleanup_{cleaner_};
  const std::shared_ptr<StateViews> views_ = std::make_shared<StateViews>();
  TableFiles files_;  // only the flush worker calls Add
  StateRows rows_;

  std::atomic<bool> is_written_ = false;  // set if a batch was written since the last compaction round
  const std::unique_ptr<BackgroundCompaction> compaction_;  // null when read-only; stops after the last flush

  Generations generations_;
  FlushQueue flushes_;  // declared last, because its jobs use the other members
};

// A bulk write. It stays in a row table while it fits into one, so that its commit needs no disk (decision 0052).
// Beyond that, each part becomes one SST file.
class StateStore::Bulk final : public sm::BulkWrite {
 public:
  explicit Bulk(Impl& store)
      : store_(store),
        generation_(store.rows().generation()),
        table_bytes_(store.table_bytes()),
        cleanup_(store.cleanup()),
        parts_(store.NewBulkFiles()) {}

  void Add(sm::WriteBatch part) override {
    CHECK(parts_ != nullptr);
    if (!has_spilled_ && Fits(part)) return AddWhole(std::move(part));
    if (!std::exchange(has_spilled_, true) && whole_.table) Spill(*std::exchange(whole_, {}).table);
    auto& changes = part.changes;
    constexpr auto kKey = &sm::WriteBatch::Change::key;
    if (!std::ranges::is_sorted(changes, {}, kKey)) std::ranges::stable_sort(changes, {}, kKey);
    for (std::size_t i = 0; i < changes.size(); ++i) {
      const bool is_replaced = i + 1 < changes.size() && changes[i + 1].key == changes[i].key;
      if (!is_replaced) parts_->Add(generation_, changes[i].key, changes[i].value);
    }
    parts_->FinishFile();
  }
  void AddWhole(sm::WriteBatch all) override {
    if (!whole_.table) whole_.table = cleanup_.Share(std::make_unique<RowTable>(table_bytes_));
    whole_.Add(std::move(all));
  }
  void Commit(Impl::Done done) override {
    CHECK(parts_ != nullptr);
    if (whole_.table) return store_.CommitPrepared(std::move(whole_), generation_, std::move(done));
    store_.CommitBulk(std::move(parts_), generation_, std::move(done));
  }

 private:
  [[nodiscard]] bool Fits(const sm::WriteBatch& part) const {
    std::size_t bytes = whole_.table ? whole_.table->bytes() : 0;
    for (const auto& [key, value] : part.changes)
      bytes += RowTable::kRowOverheadBytes + key.size() + (value ? value->size() : 0);
    return bytes <= std::min(table_bytes_, knobs.bulk_table_bytes_max);
  }

  void Spill(RowTable& table) {
    table.AssignVersion(1);
    for (RowTable::Cursor row(table, {}); row.Valid(); row.Next())
      parts_->Add(generation_, row.key(), row.Find(0, 1).value());
    parts_->FinishFile();
  }

  Impl& store_;
  const Generation generation_;
  const std::size_t table_bytes_;
  const Cleanup cleanup_;
  std::shared_ptr<SortedFiles> parts_;  // null after the files were committed
  PreparedRows whole_;
  bool has_spilled_ = false;
};

io::Result<std::unique_ptr<StateStore>> StateStore::Open(const StateOptions& options,
                                                         std::shared_ptr<StateEngine> engine,
                                                         const io::StorageEnv& env) {
  ASSIGN_OR_RETURN(auto stored, RecoverGenerations(*engine, options.read_only));
  return std::unique_ptr<StateStore>(
      new StateStore(std::make_unique<Impl>(options, std::move(engine), env, std::move(stored))));
}

StateStore::StateStore(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
StateStore::~StateStore() = default;

std::optional<std::string> StateStore::Get(std::string_view key) const { return impl_->rows().Get(key); }

std::unique_ptr<sm::Iterator> StateStore::Scan(std::string_view lower, std::string_view upper) const {
  return impl_->rows().View()->Scan(lower, upper);
}

std::expected<std::optional<std::string>, sm::WouldBlock> StateStore::TryGet(std::string_view key) const {
  return impl_->rows().TryGet(key);
}

std::unique_ptr<sm::Iterator> StateStore::TryScan(std::string_view lower, std::string_view upper) const {
  return impl_->rows().View()->TryScan(lower, upper);
}

void StateStore::GetMany(std::span<const std::string_view> keys, const RowVisitor& visit) const {
  impl_->rows().View()->GetMany(keys, visit);
}

bool StateStore::Write(sm::WriteBatch batch) { return impl_->Change(std::move(batch)); }
bool StateStore::IsBacklogged() const { return impl_->rows().is_backlogged(); }
std::unique_ptr<sm::BulkWrite> StateStore::NewBulkWrite() { return std::make_unique<Bulk>(*impl_); }
void StateStore::Flush(Impl::Done done) { impl_->Flush(std::move(done)); }
std::shared_ptr<const sm::Snapshot> StateStore::NewSnapshot() const { return impl_->rows().View(); }
std::unique_ptr<sm::Installer> StateStore::NewInstaller() { return impl_->generations().NewInstaller(); }
std::optional<std::string> StateStore::Staged() const { return impl_->generations().Staged(); }
std::unique_ptr<sm::Installer> StateStore::ResumeInstaller() { return impl_->generations().ResumeInstaller(); }
StateFileStats StateStore::FileStats() const { return impl_->engine().FileStats(); }
std::optional<io::Error> StateStore::failure() const { return impl_->failure(); }

io::Result<void> StateStore::CheckFiles(io::FileSystem& files) const {
  ASSIGN_OR_RETURN(const auto live, impl_->engine().LiveFiles());
  for (const auto& [path, bytes_min] : live) {
    ASSIGN_OR_RETURN(const io::FileInfo found, files.Stat(path, io::Links::kFollow));
    if (found.kind != io::FileKind::kAbsent && found.size >= bytes_min) continue;
    // The file is missing, which is no error if a compaction has deleted it meanwhile.
    ASSIGN_OR_RETURN(const auto still_live, impl_->engine().LiveFiles());
    if (still_live.contains(path))
      return std::unexpected(io::Error{io::ErrorKind::kNotFound, path + " was deleted or replaced"});
  }
  return {};
}

}  // namespace metasrv::stores
