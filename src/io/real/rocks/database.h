#pragma once

#include <rocksdb/db.h>
#include <rocksdb/version.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "io/error.h"
#include "io/mutex.h"
#include "io/real/rocks/db_cursor.h"
#include "io/real/rocks/file_cutter.h"
#include "io/real/rocks/index_layout.h"
#include "io/real/rocks/rocks_engine.h"

namespace metasrv::io {

// Keys in RocksDB at which scans met long runs of tombstones. The compactor removes those runs. Thread-safe.
class TombstoneHints {
 public:
  void Add(std::string row_key) {
    const MutexLock lock(mutex_);
    if (keys_.size() < kKeysMax && std::ranges::find(keys_, row_key) == keys_.end())
      keys_.push_back(std::move(row_key));
  }

  [[nodiscard]] std::vector<std::string> Take() {
    const MutexLock lock(mutex_);
    return std::exchange(keys_, {});
  }

 private:
  // Further hints are dropped; the next scan of that range reports them again.
  static constexpr std::size_t kKeysMax = 64;

  Mutex mutex_;
  std::vector<std::string> keys_ ABSL_GUARDED_BY(mutex_);
};

// Prevents a compaction from running during an ingestion of several files. RocksDB 9.10 checks each ingested file
// against running compactions, but then registers one key range for all files of a level, and fails an assertion if a
// compaction lies between two of them. RocksDB 7.8 registers no range, so it needs no lock. Thread-safe.
class CompactionLock {
 public:
  [[nodiscard]] std::unique_lock<std::mutex> Acquire() {
    if (ROCKSDB_MAJOR == 7 && ROCKSDB_MINOR == 8) return {};
    const MutexLock next(turnstile_);
    return std::unique_lock(mutex_);
  }

 private:
  Mutex turnstile_;  // held while waiting, so that consecutive compactions cannot starve an ingestion
  // This mutex guards no field, and its lock is optional, which the annotations cannot express.
  std::mutex mutex_;
};

// Caches one idle non-blocking cursor, because creating a RocksDB iterator costs more than a short scan. Thread-safe.
class SpareCursor {
 public:
  struct Loan {
    std::unique_ptr<DbCursor> cursor;  // null: the borrower must create a cursor
    std::uint64_t epoch = 0;           // the number of Drop calls before the loan
  };

  // `owner` identifies the snapshot that the cursor reads.
  [[nodiscard]] Loan Take(std::uint64_t owner);
  void Return(std::uint64_t owner, Loan loan);
  // Destroys the cached cursor, so that it releases the files that a compaction has replaced. A cursor on loan is
  // destroyed when it is returned.
  void Drop();

 private:
  Mutex mutex_;
  std::unique_ptr<DbCursor> cursor_ ABSL_GUARDED_BY(mutex_);
  std::uint64_t owner_ ABSL_GUARDED_BY(mutex_) = 0;
  std::uint64_t epoch_ ABSL_GUARDED_BY(mutex_) = 0;
};

// The RocksDB of a state, and what its readers, its writers and its compactor share. Thread-safe.
struct StateDatabase {
  // Errors: kCorrupt, kIo, kNoSpace, kIncompatible.
  [[nodiscard]] static std::expected<std::shared_ptr<StateDatabase>, Error> Open(const RocksStateOptions& options);

  // Reports a failed read to `on_bad_read`, and exits the process.
  [[noreturn]] void FailRead(const rocksdb::Status& status) const;

  std::function<void(const Error&)> on_bad_read;
  std::shared_ptr<rocksdb::Env> env;
  std::shared_ptr<FileCutter> cutter;
  std::shared_ptr<IndexLayout> index_layout;
  mutable CompactionLock compaction_lock;
  // Every thread but the compactor holds this while it may write the MANIFEST. With three writers RocksDB can commit a
  // compaction on another's thread, and it then fails an assertion if the next write fails before the compactor wakes.
  mutable Mutex manifest_mutex;
  rocksdb::Options options;  // valid while `env` lives
  std::shared_ptr<rocksdb::DB> db;
  TombstoneHints hints;
  SpareCursor spare_cursor;
};

}  // namespace metasrv::io
