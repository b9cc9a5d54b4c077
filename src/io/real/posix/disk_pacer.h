#pragma once

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <thread>

#include "io/mutex.h"

namespace metasrv::io {

// Interleaves background file work with the writes of the Raft log. A log write waits behind all requests that the disk
// has already got, so such work proceeds in small steps, and begins each just after a log write. While the log is idle,
// it runs at full speed. Thread-safe.
class DiskPacer {
 public:
  // Returns the process-wide instance.
  [[nodiscard]] static DiskPacer& Get();

  void OnLogWritten(std::size_t bytes);

  // Returns whether the log was written recently. Always false on the log's writer thread, which cannot wait for
  // itself.
  [[nodiscard]] bool IsLogBusy();
  // If IsLogBusy(), blocks until the next log write completes, for a few milliseconds at most. Returns how many bytes
  // the caller may write in its next step: a multiple of the last log write, so that the next segment is ready in time.
  std::size_t AwaitTurn();

 private:
  [[nodiscard]] bool IsBusy() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  Mutex mutex_;
  std::condition_variable written_;
  std::uint64_t writes_ ABSL_GUARDED_BY(mutex_) = 0;
  std::size_t last_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  std::thread::id writer_ ABSL_GUARDED_BY(mutex_);
  std::chrono::steady_clock::time_point busy_until_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace metasrv::io
