#include "io/real/install/generations.h"

#include <rocksdb/convenience.h>

#include <algorithm>
#include <future>
#include <limits>
#include <utility>

#include "common/check.h"
#include "io/real/rocks_status.h"

namespace metasrv::io {
namespace {

constexpr Generation kNoGeneration = 0;
constexpr std::string_view kCurrentName = "current";
constexpr std::string_view kStagedName = "staged";
// Never read. RocksDB 7.8 fails an assertion on a disk error in a compaction that has nothing but a range tombstone.
constexpr std::string_view kDroppedName = "dropped";

std::string StagedRow() { return GenerationPrefix(kNoGeneration) + std::string(kStagedName); }
std::string CurrentRow() { return GenerationPrefix(kNoGeneration) + std::string(kCurrentName); }

rocksdb::WriteOptions WithoutWal() {
  rocksdb::WriteOptions options;
  options.disableWAL = true;
  return options;
}

// The rows of generations [first, end); nothing when there are none.
rocksdb::Status DropGenerations(rocksdb::DB& db, Generation first, Generation end, rocksdb::WriteBatch& rows) {
  const std::string lower = GenerationPrefix(first);
  const std::string upper = GenerationPrefix(end);
  const rocksdb::Slice bound(upper);
  rocksdb::ReadOptions options;
  options.iterate_upper_bound = &bound;
  const std::unique_ptr<rocksdb::Iterator> found(db.NewIterator(options));
  found->Seek(lower);
  if (!found->Valid()) return found->status();
  const rocksdb::Status status = rows.Put(RowKey(kNoGeneration, kDroppedName), lower);
  return status.ok() ? rows.DeleteRange(lower, upper) : status;
}

std::optional<Generation> ParseGeneration(std::string_view bytes) {
  if (bytes.size() < sizeof(Generation)) return std::nullopt;
  Generation generation = 0;
  for (const char byte : bytes.substr(0, sizeof(Generation))) {
    generation = generation << 8 | static_cast<unsigned char>(byte);
  }
  return generation;
}

std::expected<Generation, Error> ReadCurrent(rocksdb::DB& db) {
  std::string value;
  const rocksdb::Status status = db.Get({}, CurrentRow(), &value);
  if (status.IsNotFound()) return kFirstGeneration;
  if (!status.ok()) return std::unexpected(ToError(status, "read state"));
  const auto generation = ParseGeneration(value);
  if (!generation || value.size() != sizeof(Generation)) {
    return std::unexpected(Error{ErrorKind::kCorrupt, "state: bad generation"});
  }
  return *generation;
}

// None unless rows of a generation after `current` are staged.
std::expected<std::optional<StagedGeneration>, Error> ReadStaged(rocksdb::DB& db, Generation current) {
  std::string value;
  const rocksdb::Status status = db.Get({}, StagedRow(), &value);
  if (status.IsNotFound()) return std::nullopt;
  if (!status.ok()) return std::unexpected(ToError(status, "read state"));
  const auto generation = ParseGeneration(value);
  if (!generation) return std::unexpected(Error{ErrorKind::kCorrupt, "state: bad staged generation"});
  if (*generation <= current) return std::nullopt;
  return StagedGeneration{*generation, value.substr(sizeof(Generation))};
}

// An install that a crash cut short left rows of a generation that stay unread, unless they are staged.
rocksdb::Status DropLeftovers(rocksdb::DB& db, Generation current, const std::optional<StagedGeneration>& staged) {
  rocksdb::WriteBatch rows;
  rocksdb::Status status;
  const Generation last = std::numeric_limits<Generation>::max();
  if (kFirstGeneration < current) status = DropGenerations(db, kFirstGeneration, current, rows);
  if (status.ok()) status = DropGenerations(db, current + 1, staged ? staged->generation : last, rows);
  if (status.ok() && staged) status = DropGenerations(db, staged->generation + 1, last, rows);
  return status.ok() && rows.Count() > 0 ? db.Write(WithoutWal(), &rows) : status;
}

}  // namespace

std::expected<StoredGenerations, Error> RecoverGenerations(rocksdb::DB& db, bool read_only) {
  const auto current = ReadCurrent(db);
  if (!current) return std::unexpected(current.error());
  auto staged = ReadStaged(db, *current);
  if (!staged) return std::unexpected(staged.error());
  if (!read_only) {
    const auto status = DropLeftovers(db, *current, *staged);
    if (!status.ok()) return std::unexpected(ToError(status, "clean up state"));
  }
  return StoredGenerations{*current, *std::move(staged)};
}

class Generations::Install final : public sm::Installer {
 public:
  Install(Generations& owner, Generation generation) : owner_(owner), generation_(generation) {}
  ~Install() override {
    if (committed_) return;
    owner_.Run([&owner = owner_] {
      owner.IngestStaged();
      owner.files_.Discard();
    });
  }
  Install(const Install&) = delete;
  Install& operator=(const Install&) = delete;

  using sm::Installer::Add;
  void Add(sm::RowBatch rows, std::string mark, Done written) override {
    CHECK(!committed_);
    if (!mark.empty()) owner_.staged_ = StagedGeneration{generation_, mark};
    owner_.Run([&owner = owner_, generation = generation_, rows = std::move(rows),
                mark = std::move(mark)]() mutable { owner.WriteRows(generation, std::move(rows), std::move(mark)); },
               std::move(written));
  }

  void Flush(Done done) override {
    owner_.Run([&owner = owner_] { owner.IngestStaged(); }, std::move(done));
  }

  void Commit(Done done) override {
    CHECK(!committed_);
    committed_ = true;
    owner_.SwitchTo(generation_, std::move(done));
  }

 private:
  Generations& owner_;
  const Generation generation_;
  bool committed_ = false;
};

Generations::Generations(InstallHost& host, std::shared_ptr<rocksdb::DB> db, const rocksdb::Options& options,
                         StoredGenerations stored)
    : host_(host),
      db_(std::move(db)),
      current_(stored.current),
      newest_(stored.staged ? stored.staged->generation : stored.current),
      staged_(std::move(stored.staged)),
      files_(db_, options) {}

std::unique_ptr<sm::Installer> Generations::NewInstaller() {
  ForgetStaged();
  return std::make_unique<Install>(*this, ++newest_);
}

std::optional<std::string> Generations::Staged() const { return staged_ ? std::optional(staged_->mark) : std::nullopt; }

std::unique_ptr<sm::Installer> Generations::ResumeInstaller() {
  CHECK(staged_.has_value());
  return std::make_unique<Install>(*this, staged_->generation);
}

void Generations::Run(Worker::Job work, Done done) {
  worker_.Add([this, work = std::move(work), done = std::move(done)]() mutable {
    if (!host_.failure()) work();
    PoisonUnlessOk(files_.status());
    if (!done) return;
    // The present state is not more durable for this, whatever the result.
    host_.Report([done = std::move(done), ok = !host_.failure()](bool) mutable { done(ok); }, false);
  });
}

// The last rows and the switch are one ingestion. The store's thread reports it, in order with flushes (K15).
void Generations::SwitchTo(Generation generation, Done done) {
  staged_.reset();
  Run([this, generation] {
    unflushed_.reset();
    files_.Add(kNoGeneration, kCurrentName, GenerationPrefix(generation));
    files_.Add(kNoGeneration, kStagedName, std::nullopt);
    files_.Ingest();
  });
  std::promise<void> ingested;
  Done switched = [this, generation, done = std::move(done)](bool ok) mutable {
    if (ok) OnSwitched(generation);
    done(ok);
  };
  host_.AddJob([this, ingestion = ingested.get_future(), switched = std::move(switched)]() mutable {
    ingestion.wait();
    host_.Report(std::move(switched), !host_.failure());
  });
  worker_.Add([ingested = std::move(ingested)]() mutable { ingested.set_value(); });
}

void Generations::OnSwitched(Generation generation) {
  host_.ShowGeneration(generation);
  // Behind the last flush of the old generation.
  host_.AddJob([this, old = std::exchange(current_, generation)] { Run([this, old] { DropOld(old); }); });
}

void Generations::ForgetStaged() {
  if (!staged_) return;
  Run([this, generation = std::exchange(staged_, std::nullopt)->generation] {
    files_.Add(kNoGeneration, kStagedName, std::nullopt);
    files_.Ingest();
    if (files_.status().ok()) DropUnread(generation);
  });
}

void Generations::WriteRows(Generation generation, sm::RowBatch batch, std::string mark) {
  // Rows behind the last mark share no file with staged ones: they may have to be forgotten.
  if (mark.empty()) IngestStaged();
  if (!std::ranges::is_sorted(batch.rows)) std::ranges::sort(batch.rows);
  for (const auto& [key, value] : batch.rows) files_.Add(generation, key, value);
  if (!mark.empty()) unflushed_ = StagedGeneration{generation, std::move(mark)};
}

void Generations::IngestStaged() {
  if (!unflushed_) return;
  files_.Add(kNoGeneration, kStagedName, GenerationPrefix(unflushed_->generation) + unflushed_->mark);
  files_.Ingest();
  unflushed_.reset();
}

// Deleting files frees their space at once, but ignores snapshots. The tombstone covers the rows in other files.
void Generations::DropUnread(Generation generation) {
  const std::string lower = GenerationPrefix(generation);
  const std::string upper = GenerationPrefix(generation + 1);
  const rocksdb::Slice begin(lower);
  const rocksdb::Slice end(upper);
  PoisonUnlessOk(
      rocksdb::DeleteFilesInRange(db_.get(), db_->DefaultColumnFamily(), &begin, &end, /*include_end=*/false));
  DropOld(generation);
}

// The compactor flushes the tombstone and reclaims the space. A crash before that leaves the rows to the next start.
void Generations::DropOld(Generation old) {
  rocksdb::WriteBatch rows;
  const rocksdb::Status status = DropGenerations(*db_, old, old + 1, rows);
  PoisonUnlessOk(status.ok() && rows.Count() > 0 ? db_->Write(WithoutWal(), &rows) : status);
}

void Generations::PoisonUnlessOk(const rocksdb::Status& status) {
  if (!status.ok()) host_.Poison(status, "install a snapshot");
}

}  // namespace metasrv::io
