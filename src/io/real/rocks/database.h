#pragma once

#include <rocksdb/db.h>

#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <mutex>

#include "io/error.h"
#include "io/real/rocks/block_cache.h"
#include "io/real/rocks/compaction_lock.h"
#include "io/real/rocks/db_cursor.h"
#include "io/real/rocks/file_cutter.h"
#include "io/real/rocks/index_layout.h"
#include "io/real/rocks/rocks_engine.h"
#include "io/real/rocks/tombstone_hints.h"

namespace metasrv::io {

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
