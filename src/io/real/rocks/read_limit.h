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
    kPageCache,  // a read of other data fails and starts a prefetch
    kDisk,
  };

  ReadLimit(Source source, std::size_t bytes);
  ~ReadLimit();
  ReadLimit(const ReadLimit&) = delete;
  ReadLimit& operator=(const ReadLimit&) = delete;

  // Whether this thread has a limit that has failed a read.
  [[nodiscard]] static bool WasHit();

 private:
  friend class LimitedFile;

  const Source source_;
  std::size_t bytes_left_;
  bool was_hit_ = false;
};

// Notices a failed open, listing or table read on this thread, since its construction. RocksDB 7.8 can lose such an
// error and go on without that file, so the status of an iterator is not enough. A read beyond a ReadLimit does not
// count.
class ReadFailureWatch {
 public:
  ReadFailureWatch();
  // The last failure; ok without one.
  [[nodiscard]] rocksdb::Status status() const;

 private:
  const std::uint64_t failures_before_;
};

// An environment whose files obey ReadLimit. `base` outlives it. Only the files of the default environment can be read
// from the page cache without the risk of blocking; with any other, Source::kPageCache fails every read.
[[nodiscard]] std::unique_ptr<rocksdb::Env> NewReadLimitEnv(rocksdb::Env& base);

}  // namespace metasrv::io
