#include "io/real/install/generations.h"

#include <rocksdb/experimental.h>

#include <array>
#include <limits>
#include <utility>
#include <vector>

#include "common/check.h"
#include "io/real/rocks_status.h"

namespace metasrv::io {
namespace {

constexpr Generation kNoGeneration = 0;

std::string StagedRow() { return GenerationPrefix(kNoGeneration) + "staged"; }
std::string CurrentRow() { return GenerationPrefix(kNoGeneration) + "current"; }

rocksdb::WriteOptions WithoutWal() {
  rocksdb::WriteOptions options;
  options.disableWAL = true;
  return options;
}

rocksdb::Slice SliceOf(std::string_view bytes) { return {bytes.data(), bytes.size()}; }

rocksdb::Status PutRow(std::string_view prefix, std::string_view key, std::string_view value,
                       rocksdb::WriteBatch& rows) {
  const std::array<rocksdb::Slice, 2> key_parts = {SliceOf(prefix), SliceOf(key)};
  const rocksdb::Slice value_part = SliceOf(value);
  return rows.Put({key_parts.data(), 2}, {&value_part, 1});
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
  return found->Valid() ? rows.DeleteRange(lower, upper) : found->status();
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

// An install that a crash cut short left rows of a generation that nobody will ever read, unless they are staged.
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

// Writes the rows as they come; RocksDB flushes them to disk when there are many.
class Generations::Install final : public sm::Installer {
 public:
  Install(Generations& owner, Generation generation) : owner_(owner), generation_(generation) {}
  ~Install() override {
    const bool is_staged = owner_.staged_ && owner_.staged_->generation == generation_;
    if (!committed_ && !is_staged) owner_.Abandon(generation_);
  }
  Install(const Install&) = delete;
  Install& operator=(const Install&) = delete;

  using sm::Installer::Add;
  void Add(std::vector<sm::Row> rows, std::string mark) override {
    const std::string prefix = GenerationPrefix(generation_);
    rocksdb::WriteBatch batch;
    for (const auto& [key, value] : rows) CHECK(PutRow(prefix, key, value, batch).ok());
    if (!mark.empty()) {
      CHECK(batch.Put(StagedRow(), prefix + mark).ok());
      owner_.staged_ = StagedGeneration{generation_, std::move(mark)};
    }
    owner_.Write(batch);
  }

  void Commit(InstallHost::Done done) override {
    CHECK(!committed_);
    committed_ = true;
    owner_.SwitchTo(generation_, std::move(done));
  }

 private:
  Generations& owner_;
  Generation generation_;
  bool committed_ = false;
};

Generations::Generations(InstallHost& host, std::shared_ptr<rocksdb::DB> db, const rocksdb::Options& options,
                         StoredGenerations stored)
    : host_(host),
      db_(std::move(db)),
      options_(options),
      current_(stored.current),
      newest_(stored.staged ? stored.staged->generation : stored.current),
      staged_(std::move(stored.staged)) {}

std::unique_ptr<sm::Installer> Generations::NewInstaller() {
  ForgetStaged();
  return std::make_unique<Install>(*this, ++newest_);
}

std::optional<std::string> Generations::Staged() const { return staged_ ? std::optional(staged_->mark) : std::nullopt; }

std::unique_ptr<sm::Installer> Generations::ResumeInstaller() {
  CHECK(staged_.has_value());
  return std::make_unique<Install>(*this, staged_->generation);
}

// An error poisons the store, and Commit reports it.
void Generations::Write(rocksdb::WriteBatch& rows) {
  if (host_.failure()) return;
  const rocksdb::Status status = db_->Write(WithoutWal(), &rows);
  if (!status.ok()) host_.Poison(status, "write state");
}

// Flips at once, so that operations take effect in the order they are issued (K1). A flush makes memtables durable
// oldest first: the flip cannot get to the disk before the rows that it switches to.
void Generations::SwitchTo(Generation generation, InstallHost::Done done) {
  rocksdb::WriteBatch rows;
  CHECK(rows.Put(CurrentRow(), GenerationPrefix(generation)).ok());
  if (std::exchange(staged_, std::nullopt)) CHECK(rows.Delete(StagedRow()).ok());
  Write(rows);
  host_.ShowGeneration(generation);
  host_.AddJob([this, old = std::exchange(current_, generation), done = std::move(done)]() mutable {
    const rocksdb::Status status = host_.failure() ? rocksdb::Status() : db_->Flush(rocksdb::FlushOptions());
    if (!status.ok()) host_.Poison(status, "flush state");
    host_.Report(std::move(done), !host_.failure());
    DropOld(old);
  });
}

void Generations::ForgetStaged() {
  if (!staged_) return;
  const Generation generation = std::exchange(staged_, std::nullopt)->generation;
  rocksdb::WriteBatch rows;
  CHECK(rows.Delete(StagedRow()).ok());
  Write(rows);
  Abandon(generation);
}

void Generations::Abandon(Generation generation) {
  rocksdb::WriteBatch rows;
  const rocksdb::Status status = DropGenerations(*db_, generation, generation + 1, rows);
  if (!status.ok()) host_.Poison(status, "forget a snapshot");
  if (status.ok() && rows.Count() > 0) Write(rows);
}

// A crash before this leaves them to the next start.
void Generations::DropOld(Generation old) {
  if (host_.failure()) return;
  Abandon(old);
  // A hint only: without it the old rows would stay on disk until their neighbours are compacted.
  const std::string lower = GenerationPrefix(old);
  const std::string upper = GenerationPrefix(old + 1);
  const rocksdb::Slice begin(lower);
  const rocksdb::Slice end(upper);
  rocksdb::experimental::SuggestCompactRange(db_.get(), &begin, &end).PermitUncheckedError();
}

}  // namespace metasrv::io
