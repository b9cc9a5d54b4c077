#include "io/sim/disk/sim_engine.h"

#include <utility>
#include <vector>

#include "common/check.h"
#include "common/result.h"
#include "io/files.h"

namespace metasrv::io {
namespace {

class SimFrozenRows final : public stores::FrozenRows {
 public:
  SimFrozenRows(stores::Generation generation, sm::PersistentMap rows, std::uint32_t would_block_ppm,
                std::uint64_t seed)
      : stores::FrozenRows(generation), rows_(std::move(rows)), would_block_ppm_(would_block_ppm), prng_(seed) {}

  [[nodiscard]] std::optional<std::string> Get(std::string_view key, stores::ReadMode /*mode*/) const override {
    const std::string* value = rows_.Find(key);
    return value == nullptr ? std::nullopt : std::optional(*value);
  }
  [[nodiscard]] std::expected<std::optional<std::string>, sm::WouldBlock> TryGet(std::string_view key) const override {
    if (DrawBlock()) return std::unexpected(sm::WouldBlock());
    return Get(key, stores::ReadMode::kBlocking);
  }
  [[nodiscard]] std::unique_ptr<stores::RowCursor> Scan(std::string_view lower, std::string_view upper,
                                                        stores::ReadMode mode) const override {
    auto cursor = std::make_unique<Cursor>(*this, mode);
    cursor->Seek(lower, upper);
    return cursor;
  }
  // A map has no tombstones.
  void HintTombstones(std::string_view /*key*/) const override {}

 private:
  class Cursor final : public stores::RowCursor {
   public:
    Cursor(const SimFrozenRows& owner, stores::ReadMode mode) : owner_(owner), mode_(mode) {}

    void Seek(std::string_view lower, std::string_view upper) override {
      CHECK(!blocked_);
      upper_ = upper;
      at_ = owner_.rows_.LowerBound(lower);
      UpdateValidity();
    }
    void Next() override {
      CHECK(valid_);
      at_.Next();
      UpdateValidity();
    }
    [[nodiscard]] bool Valid() const override { return valid_; }
    [[nodiscard]] std::string_view key() const override { return at_.row().first; }
    [[nodiscard]] std::string_view value() const override { return at_.row().second; }
    [[nodiscard]] bool blocked() const override { return blocked_; }

   private:
    void UpdateValidity() {
      const bool has_row = at_.Valid() && (upper_.empty() || key() < upper_);
      blocked_ = has_row && mode_ == stores::ReadMode::kNonBlocking && owner_.DrawBlock();
      valid_ = has_row && !blocked_;
    }

    const SimFrozenRows& owner_;
    const stores::ReadMode mode_;
    std::string upper_;
    sm::PersistentMap::Cursor at_;
    bool valid_ = false;
    bool blocked_ = false;
  };

  [[nodiscard]] bool DrawBlock() const { return would_block_ppm_ > 0 && prng_.Chance(would_block_ppm_); }

  const sm::PersistentMap rows_;
  const std::uint32_t would_block_ppm_;
  mutable Prng prng_;
};

Result<SimEngineImages::Number> CreateEmptyEngine(SimEngineImages& images, FileSystem& files,
                                                  const std::string& directory) {
  const SimEngineImages::Number number = images.Add({});
  Result<void> created = CreateDirectories(files, directory);
  if (created) created = ReplaceFile(files, SimEngineImages::PathIn(directory), SimEngineImages::Encode(number));
  if (!created) return std::unexpected(created.error());
  return number;
}

}  // namespace

// Rows stay in memory until they are ingested.
class SimEngine::Files final : public stores::SortedFiles {
 public:
  explicit Files(SimEngine& engine) : engine_(engine) {}

  void Add(stores::Generation generation, std::string_view key, std::optional<std::string_view> value) override {
    if (status_) rows_.push_back({generation, std::string(key), std::optional<std::string>(value)});
  }
  void FinishFile() override {}
  void Ingest() override {
    if (rows_.empty()) return;
    SimEngineImage next = engine_.live_;
    for (Row& row : std::exchange(rows_, {})) {
      sm::PersistentMap& rows = next.generations[row.generation];
      if (row.value) {
        rows.Put(std::move(row.key), *std::move(row.value));
      } else {
        rows.Erase(row.key);
      }
    }
    status_ = engine_.Change(std::move(next), /*is_synced=*/true);
  }
  void Discard() override { rows_.clear(); }
  [[nodiscard]] Result<void> status() const override { return status_; }

 private:
  struct Row {
    stores::Generation generation;
    std::string key;
    std::optional<std::string> value;
  };

  SimEngine& engine_;
  std::vector<Row> rows_;
  Result<void> status_;
};

// Maps need no compaction. The store is still notified of compaction rounds, because it flushes before them.
class SimEngine::FakeCompaction final : public stores::BackgroundCompaction {
 public:
  explicit FakeCompaction(SimEngine& engine) : engine_(engine) {}
  ~FakeCompaction() override {
    engine_.hooks_ = {};
    engine_.status_ = std::unexpected(Error{ErrorKind::kIo, "the engine is shut down"});
  }
  FakeCompaction(const FakeCompaction&) = delete;
  FakeCompaction& operator=(const FakeCompaction&) = delete;

  void OnFlushed() override {}
  void OnSwitched(stores::Generation /*generation*/) override {}
  void ReclaimNow() override { engine_.StartRound(/*is_hinted=*/false); }
  void WaitForBacklog() override {}
  void ReleaseWaiters() override {}

 private:
  SimEngine& engine_;
};

// Open rewrites and fsyncs CURRENT, because the value that it reads may be only in the page cache, even after a failed
// fsync.
Result<std::shared_ptr<SimEngine>> SimEngine::Open(SimEngineOptions options, SimEngineImages& images,
                                                   FileSystem& files) {
  const std::string directory = options.directory;
  auto number = images.Read(files, directory);
  if (!number && number.error().kind == ErrorKind::kNotFound && !options.read_only) {
    number = CreateEmptyEngine(images, files, directory);
  }
  if (!number) return std::unexpected(number.error());
  std::shared_ptr<SimEngine> engine(new SimEngine(std::move(options), images, *number));
  if (engine->options_.read_only) return engine;
  ASSIGN_OR_RETURN(engine->file_, files.Open(SimEngineImages::PathIn(directory), {.write = true}));
  Result<void> synced = SyncPath(files, directory);
  if (synced) synced = engine->Persist(*number);
  if (!synced) return std::unexpected(synced.error());
  return engine;
}

SimEngine::SimEngine(SimEngineOptions options, SimEngineImages& images, SimEngineImages::Number durable)
    : options_(std::move(options)),
      images_(images),
      prng_(options_.seed),
      live_(images.At(durable)),
      durable_(durable) {
  if (options_.read_only) status_ = std::unexpected(Error{ErrorKind::kIncompatible, "opened for reading only"});
}

Result<std::optional<std::string>> SimEngine::Get(stores::Generation generation, std::string_view key) {
  const std::string* value = live_.RowsOf(generation).Find(key);
  return value == nullptr ? std::nullopt : std::optional(*value);
}

std::unique_ptr<const stores::FrozenRows> SimEngine::Freeze(stores::Generation generation) {
  return std::make_unique<SimFrozenRows>(generation, live_.RowsOf(generation), options_.faults.would_block_ppm,
                                         prng_.Next());
}

std::unique_ptr<stores::SortedFiles> SimEngine::NewFiles(stores::FileUse /*use*/) {
  return std::make_unique<Files>(*this);
}

Result<void> SimEngine::Write(stores::Generation generation, std::span<const stores::RowChange> changes) {
  SimEngineImage next = live_;
  sm::PersistentMap& rows = next.generations[generation];
  for (const auto& [key, value] : changes) {
    if (value) {
      rows.Put(std::string(key), std::string(*value));
    } else {
      rows.Erase(key);
    }
  }
  return Change(std::move(next), prng_.Chance(options_.faults.early_flush_ppm));
}

Result<void> SimEngine::Drop(stores::Generation first, stores::Generation end) {
  SimEngineImage next = live_;
  const auto is_dropped = [first, end](const auto& entry) { return first <= entry.first && entry.first < end; };
  if (std::erase_if(next.generations, is_dropped) == 0) return status_;
  return Change(std::move(next), prng_.Chance(options_.faults.early_flush_ppm));
}

// As in RocksDB, some of the rows vanish from the disk before earlier changes are durable.
Result<void> SimEngine::DropUnread(stores::Generation generation) {
  SimEngineImage durable = images_.At(durable_);
  if (const auto found = durable.generations.find(generation); status_ && found != durable.generations.end()) {
    for (auto row = found->second.LowerBound({}); row.Valid(); row.Next()) {
      if (prng_.Below(2) == 0) found->second.Erase(row.row().first);
    }
    RETURN_IF_ERROR(Persist(images_.Add(std::move(durable))));
  }
  return Drop(generation, generation + 1);
}

Result<void> SimEngine::Flush() { return has_unsynced_ ? Change(live_, /*is_synced=*/true) : status_; }

std::unique_ptr<stores::BackgroundCompaction> SimEngine::StartCompaction(stores::Generation /*generation*/,
                                                                         stores::CompactionHooks hooks) {
  hooks_ = std::move(hooks);
  return std::make_unique<FakeCompaction>(*this);
}

Result<void> SimEngine::Change(SimEngineImage next, bool is_synced) {
  if (!status_) return status_;
  if (is_synced && !Persist(images_.Add(next))) return status_;
  live_ = std::move(next);
  has_unsynced_ = !is_synced;
  has_changed_ = true;
  if (is_synced && prng_.Chance(options_.faults.round_ppm)) StartRound(/*is_hinted=*/prng_.Below(2) == 0);
  return {};
}

Result<void> SimEngine::Persist(SimEngineImages::Number number) {
  status_ = WriteAll(*file_, 0, SimEngineImages::Encode(number));
  if (status_) status_ = file_->Sync();
  if (!status_) return status_;
  durable_ = number;
  if (options_.on_synced) options_.on_synced(number);
  return {};
}

void SimEngine::StartRound(bool is_hinted) {
  if (hooks_.before_round) hooks_.before_round(is_hinted, std::exchange(has_changed_, false));
}

stores::EngineOpener SimEngineOpener(SimEngineOptions options, SimEngineImages& images, FileSystem& files) {
  return [options = std::move(options), &images, &files](
             const std::string& directory, bool read_only) -> Result<std::shared_ptr<stores::StateEngine>> {
    SimEngineOptions own = options;
    own.directory = directory;
    own.read_only = read_only;
    return SimEngine::Open(std::move(own), images, files);
  };
}

}  // namespace metasrv::io
