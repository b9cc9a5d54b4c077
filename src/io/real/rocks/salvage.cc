#include "io/real/rocks/salvage.h"

#include <rocksdb/db.h>
#include <rocksdb/file_system.h>

#include <ranges>
#include <utility>

#include "common/escape.h"
#include "common/result.h"
#include "consensus/types.h"
#include "io/files.h"
#include "io/real/posix/posix_file_system.h"
#include "io/real/rocks/frozen_env.h"
#include "io/real/rocks/loose_tables.h"
#include "io/real/rocks/rocks_db.h"
#include "sm/layout.h"
#include "sm/read.h"
#include "stores/state/row_key.h"

namespace metasrv::io {
namespace {

// The search for the end of an unreadable range tries keys up to this many bytes longer than the range's first key.
constexpr std::size_t kSearchedBytes = 64;
constexpr int kSalvageFilesMax = 64;

// Describes a row for the operator, for example as "key `a`".
std::string DescribeRow(std::string_view row_key) {
  const std::string_view row = row_key.substr(std::min(row_key.size(), sizeof(stores::Generation)));
  const std::string records = sm::RecordRow("");
  if (row.starts_with(records)) return "key `" + EscapeControls(row.substr(records.size()), LineFeeds::kEscaped) + "`";
  return row < records ? "an internal row before all keys" : "an internal row after all keys";
}

class SalvagedRows final : public sm::Reader {
 public:
  using OnLoss = std::function<void(const std::string&)>;

  SalvagedRows(std::shared_ptr<rocksdb::Env> env, std::unique_ptr<rocksdb::DB> db, OnLoss on_loss)
      : env_(std::move(env)), db_(std::move(db)), on_loss_(std::move(on_loss)), prefix_(FindGeneration()) {}

  [[nodiscard]] std::optional<std::string> Get(std::string_view key) const override {
    std::string value;
    return db_->Get({}, prefix_ + std::string(key), &value).ok() ? std::optional(value) : std::nullopt;
  }
  [[nodiscard]] std::unique_ptr<sm::Iterator> Scan(std::string_view lower, std::string_view upper) const override {
    return std::make_unique<Cursor>(*this, prefix_ + std::string(lower),
                                    upper.empty() ? sm::PrefixEnd(prefix_) : prefix_ + std::string(upper));
  }

 private:
  class Cursor final : public sm::Iterator {
   public:
    Cursor(const SalvagedRows& owner, std::string lower, std::string upper)
        : owner_(owner), position_(std::move(lower)), upper_(std::move(upper)) {
      if (!TrySeek(position_)) SkipCorruption();
    }

    [[nodiscard]] bool Valid() const override { return rows_->Valid() && rows_->key().ToStringView() < upper_; }
    void Next() override {
      position_ = rows_->key().ToString();
      rows_->Next();
      if (!rows_->status().ok()) SkipCorruption();
    }
    [[nodiscard]] std::string_view key() const override {
      return rows_->key().ToStringView().substr(sizeof(stores::Generation));
    }
    [[nodiscard]] std::string_view value() const override { return rows_->value().ToStringView(); }

   private:
    // Returns whether a seek to `target` succeeds. It uses a new iterator, because a failed one may keep its error.
    bool TrySeek(const std::string& target) {
      rows_.reset(owner_.db_->NewIterator({}));
      rows_->Seek(target);
      return rows_->status().ok();
    }
    bool TrySeekPast(const std::string& prefix) { return TrySeek(std::min(sm::PrefixEnd(prefix), upper_)); }

    // Moves to the first readable row after a corrupt block or file, inside which all seeks fail. It shortens the last
    // read key until a seek past all keys with that prefix succeeds. Then it extends the prefix byte by byte, with a
    // binary search for the smallest byte at which that seek still succeeds.
    void SkipCorruption() {
      const std::string cause = rows_->status().ToString();
      std::string prefix = position_;
      while (prefix.size() > sizeof(stores::Generation) && !TrySeekPast(prefix)) prefix.pop_back();
      while (prefix.size() < position_.size() + kSearchedBytes) prefix.push_back(FirstReadableNextByte(prefix));
      static_cast<void>(TrySeekPast(prefix));
      owner_.on_loss_("the rows of the state between " + DescribeRow(position_) + " and " +
                      (Valid() ? DescribeRow(rows_->key().ToStringView()) : "its end") + ": " + cause);
    }

    char FirstReadableNextByte(const std::string& prefix) {
      unsigned low = 0;
      for (unsigned high = UINT8_MAX; low < high;) {
        const unsigned middle = (low + high) / 2;
        const std::string longer = prefix + static_cast<char>(middle);
        const bool seeks = sm::PrefixEnd(longer) > position_ && TrySeekPast(longer);
        if (seeks) {
          high = middle;
        } else {
          low = middle + 1;
        }
      }
      return static_cast<char>(low);
    }

    const SalvagedRows& owner_;
    std::string position_;  // the last key that was read
    const std::string upper_;
    std::unique_ptr<rocksdb::Iterator> rows_;
  };

  // Returns the key prefix of the current generation. If the row `current` is unreadable, the last row's generation is
  // used.
  [[nodiscard]] std::string FindGeneration() const {
    std::string prefix;
    const rocksdb::Status status = db_->Get({}, stores::RowKey(stores::kNoGeneration, stores::kCurrentRow), &prefix);
    if (status.ok()) return prefix;
    const std::unique_ptr<rocksdb::Iterator> rows(db_->NewIterator({}));
    if (!status.IsNotFound()) rows->SeekToLast();
    return rows->Valid() ? rows->key().ToString().substr(0, sizeof(stores::Generation))
                         : stores::GenerationPrefix(stores::kFirstGeneration);
  }

  const std::shared_ptr<rocksdb::Env> env_;
  const std::unique_ptr<rocksdb::DB> db_;
  const OnLoss on_loss_;
  const std::string prefix_;
};

class TextFile final : public rocksdb::FSSequentialFile {
 public:
  explicit TextFile(std::string text) : text_(std::move(text)) {}

  rocksdb::IOStatus Read(std::size_t count, const rocksdb::IOOptions& /*options*/, rocksdb::Slice* result,
                         char* scratch, rocksdb::IODebugContext* /*debug*/) override {
    *result = {scratch, text_.copy(scratch, count)};
    return Skip(count);
  }
  rocksdb::IOStatus Skip(std::uint64_t count) override {
    text_.erase(0, count);
    return rocksdb::IOStatus::OK();
  }

 private:
  std::string text_;
};

// A file system in which CURRENT appears to name `manifest`, even if that file is missing or corrupt.
class ChosenManifest final : public rocksdb::FileSystemWrapper {
 public:
  explicit ChosenManifest(std::string manifest)
      : FileSystemWrapper(rocksdb::FileSystem::Default()), manifest_(std::move(manifest)) {}

  [[nodiscard]] const char* Name() const override { return "ChosenManifest"; }
  rocksdb::IOStatus FileExists(const std::string& path, const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* debug) override {
    return path.ends_with("/CURRENT") ? rocksdb::IOStatus::OK() : target()->FileExists(path, options, debug);
  }
  rocksdb::IOStatus NewSequentialFile(const std::string& path, const rocksdb::FileOptions& options,
                                      std::unique_ptr<rocksdb::FSSequentialFile>* file,
                                      rocksdb::IODebugContext* debug) override {
    if (!path.ends_with("/CURRENT")) return target()->NewSequentialFile(path, options, file, debug);
    *file = std::make_unique<TextFile>(manifest_ + "\n");
    return rocksdb::IOStatus::OK();
  }

 private:
  const std::string manifest_;
};

// Opens the database with the given MANIFEST. With `may_roll_back`, RocksDB falls back to the last version whose files
// all exist.
Result<std::shared_ptr<const sm::Reader>> OpenCorrupt(const std::string& directory, const std::string& manifest,
                                                      bool may_roll_back, const SalvagedRows::OnLoss& on_loss) {
  const std::shared_ptr<rocksdb::Env> base = rocksdb::NewCompositeEnv(std::make_shared<ChosenManifest>(manifest));
  const std::shared_ptr<rocksdb::Env> env(new FrozenEnv(*base, std::nullopt),
                                          [base](rocksdb::Env* outer) { delete outer; });
  rocksdb::Options options = BaseOptions(env.get());
  options.paranoid_checks = false;
  options.best_efforts_recovery = may_roll_back;
  options.skip_stats_update_on_db_open = true;
  options.max_open_files = kSalvageFilesMax;
  ASSIGN_OR_RETURN(auto db, OpenDbToRead(options, directory));
  return std::make_shared<SalvagedRows>(env, std::move(db), on_loss);
}

}  // namespace

Result<std::shared_ptr<const sm::Reader>> SalvageState(const std::string& directory, LogIndex needed_end,
                                                       std::function<void(const std::string& loss)> on_loss) {
  ASSIGN_OR_RETURN(auto manifests, ListIfPresent(PosixFileSystem(), directory));
  std::erase_if(manifests, [](const std::string& name) { return !name.starts_with("MANIFEST-"); });
  for (const bool may_roll_back : {false, true}) {
    for (const std::string& manifest : manifests | std::views::reverse) {
      auto rows = OpenCorrupt(directory, manifest, may_roll_back, on_loss);
      if (!rows && rows.error().kind == ErrorKind::kIo) return rows;
      const std::optional<LogId> applied = rows ? sm::ReadLastApplied(**rows) : std::nullopt;
      if (applied && EndOf(applied) >= needed_end) return rows;
    }
  }
  return ReadLooseTables(directory, std::move(on_loss));
}

}  // namespace metasrv::io
