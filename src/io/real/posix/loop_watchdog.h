#pragma once

#include <condition_variable>
#include <cstdint>
#include <functional>

#include "common/time.h"
#include "io/mutex.h"
#include "io/real/posix/thread_workers.h"

namespace metasrv::io {

// Detects, from its own thread, that an event loop no longer completes turns. The node's own detection of a stalled
// disk is not enough: it runs on the loop, which a hanging disk can still block through a page fault.
//
// The watchdog neither allocates nor shares a lock with the loop, so a deadlock cannot stop both. It counts its own
// ticks instead of elapsed time, so that a pause of the whole process does not count as a stuck loop.
class LoopWatchdog {
 public:
  // Returns the number of turns that the loop has completed. Must be thread-safe and lock-free.
  using CountTurns = std::function<std::uint64_t()>;

  // Calls `on_stuck` once, on the watchdog's thread, when no turn has completed for `ticks_max` ticks.
  LoopWatchdog(CountTurns count_turns, Duration tick, int ticks_max, std::function<void()> on_stuck);
  ~LoopWatchdog();
  LoopWatchdog(const LoopWatchdog&) = delete;
  LoopWatchdog& operator=(const LoopWatchdog&) = delete;

 private:
  // Blocks until the loop is stuck. Returns false if the watchdog is destroyed first.
  [[nodiscard]] bool AwaitStuckLoop(const CountTurns& count_turns, Duration tick, int ticks_max);

  Mutex mutex_;
  std::condition_variable wake_;
  bool is_ending_ ABSL_GUARDED_BY(mutex_) = false;
  ThreadWorker worker_{{.name = "watchdog"}};  // declared last, because its job uses the other members
};

}  // namespace metasrv::io
