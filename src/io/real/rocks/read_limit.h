#pragma once

#include <rocksdb/env.h>

#include <cstddef>
#include <cstdint>
#include <memory>

namespace metasrv::io {

// Limits the file reads that RocksDB makes on this thread while the object lives. A read beyond the limit fails, and
// the result of the RocksDB call that made it must be discarded. Requires: limits do not nest.
class ReadLimit {
 public:
  enum class Source {
    kPageCache,  // a read of uncached data fails, and starts a prefetch
    kDisk,       // reads may block; only their total size is limited
  };

  ReadLimit(Source source, std::size_t bytes);
  ~ReadLimit();
  ReadLimit(const ReadLimit&) = delete;
  ReadLimit& operator=(const ReadLimit&) = delete;

  // Returns whether this thread's current limit has made a read fail.
  [[nodiscard]] static bool WasHit();

 private:
  friend class LimitedFile;

  const Source source_;
  std::size_t bytes_left_;
  bool was_hit_ = false;
};

// Detects whether an open, a listing or a table read has failed on this thread since the object's construction. RocksDB
// 7.8 can lose such an error and continue without that file, so the status of an iterator is not enough. A read beyond
// a ReadLimit does not count as a failure.
class ReadFailureWatch {
 public:
  ReadFailureWatch();
  // Returns the last failure, or OK if there was none.
  [[nodiscard]] rocksdb::Status status() const;

 private:
  const std::uint64_t failures_before_;
};

// An environment whose files obey ReadLimit. `base` outlives it. Only the files of the default environment can be read
// from the page cache without the risk of blocking; with any other, Source::kPageCache fails every read.
[[nodiscard]] std::unique_ptr<rocksdb::Env> NewReadLimitEnv(rocksdb::Env& base);

}  // namespace metasrv::io
