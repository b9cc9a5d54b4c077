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
#include "io/real/rocks/block_cache.h"
#include "io/real/rocks/db_cursor.h"
#include "io/real/rocks/file_cutter.h"
#include "io/real/rocks/index_layout.h"
#include "io/real/rocks/rocks_engine.h"

namespace metasrv::io {

// Keys in RocksDB at which scans met long runs of tombstones. The compactor removes those runs. Thread-safe.
class TombstoneHints {
 public:
  void Add(std::string row_key) {
    const std::lock_guard lock(mutex_);
    if (keys_.size() < kKeysMax && std::ranges::find(keys_, row_key) == keys_.end())
      keys_.push_back(std::move(row_key));
  }

  [[nodiscard]] std::vector<std::string> Take() {
    const std::lock_guard lock(mutex_);
    return std::exchange(keys_, {});
  }

 private:
  // A hint that is dropped comes again with the next scan.
  static constexpr std::size_t kKeysMax = 64;

  std::mutex mutex_;
  std::vector<std::string> keys_;
};

// Keeps a compaction and an ingestion of several files apart. RocksDB 9.10 checks each ingested file against running
// compactions, but then registers one key range for all files of a level, and fails an assertion if a compaction lies
// between two of them. RocksDB 7.8 registers no range, so it needs no lock. Thread-safe.
class CompactionLock {
 public:
  [[nodiscard]] std::unique_lock<std::mutex> Acquire() {
    if (ROCKSDB_MAJOR == 7 && ROCKSDB_MINOR == 8) return {};
    const std::lock_guard next(turnstile_);
    return std::unique_lock(mutex_);
  }

 private:
  std::mutex turnstile_;  // held while waiting, so that consecutive compactions cannot starve an ingestion
  std::mutex mutex_;
};

// One idle non-blocking cursor. Making a RocksDB iterator costs more than a short scan. Thread-safe.
class SpareCursor {
 public:
  struct Loan {
    std::unique_ptr<DbCursor> cursor;  // null: the borrower makes one
    std::uint64_t epoch = 0;
  };

  // `owner` identifies the snapshot that the cursor reads.
  [[nodiscard]] Loan Take(std::uint64_t owner);
  void Return(std::uint64_t owner, Loan loan);
  // Releases the files that a compaction has replaced. A cursor on loan is dropped when it returns.
  void Drop();

 private:
  std::mutex mutex_;
  std::unique_ptr<DbCursor> cursor_;
  std::uint64_t owner_ = 0;
  std::uint64_t epoch_ = 0;
};

// The RocksDB of a state, and what its readers, its writers and its compactor share. Thread-safe.
struct StateDatabase {
  // Errors: kCorrupt, kIo, kNoSpace, kIncompatible.
  [[nodiscard]] static std::expected<std::shared_ptr<StateDatabase>, Error> Open(const RocksStateOptions& options);

  // A client's read has failed: ends the process.
  [[noreturn]] void FailRead(const rocksdb::Status& status) const;

  std::function<void(const Error&)> on_bad_read;
  std::shared_ptr<rocksdb::Env> env;
  std::shared_ptr<FileCutter> cutter;
  std::unique_ptr<BlockCache> block_cache;
  std::shared_ptr<IndexLayout> index_layout;
  mutable CompactionLock compaction_lock;
  rocksdb::Options options;  // valid while `env` lives
  std::shared_ptr<rocksdb::DB> db;
  TombstoneHints hints;
  SpareCursor spare_cursor;
};

}  // namespace metasrv::io
