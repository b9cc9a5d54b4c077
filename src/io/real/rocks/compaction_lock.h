#pragma once

#include <rocksdb/version.h>

#include <mutex>

namespace metasrv::io {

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

}  // namespace metasrv::io
