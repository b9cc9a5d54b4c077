#pragma once

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <thread>

namespace metasrv::io {

// Interleaves background file work with the writes of the Raft log. A log write waits behind all requests that the disk
// has already got, so such work proceeds in small steps, and begins each just after a log write. While the log is idle,
// it runs at full speed. Thread-safe.
class DiskPacer {
 public:
  // The one of this process.
  [[nodiscard]] static DiskPacer& Get();

  void OnLogWritten(std::size_t bytes);

  // False on the log's own thread, which cannot wait for itself.
  [[nodiscard]] bool IsLogBusy();
  // Blocks until the next log write has ended, for a few milliseconds at most, if IsLogBusy. Returns how many bytes the
  // step may write: several times as many as the log, so that the next segment is ready in time.
  std::size_t AwaitTurn();

 private:
  [[nodiscard]] bool IsBusy() const;

  std::mutex mutex_;
  std::condition_variable written_;
  std::uint64_t writes_ = 0;
  std::size_t last_bytes_ = 0;
  std::thread::id writer_;
  std::chrono::steady_clock::time_point busy_until_;
};

}  // namespace metasrv::io
