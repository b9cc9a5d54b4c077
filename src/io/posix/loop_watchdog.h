#pragma once

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>

#include "common/time.h"
#include "io/posix/thread_workers.h"

namespace metasrv::io {

// Notices from a thread of its own that an event loop no longer ends turns. The node's watch of its disk runs on the
// loop, which a hanging disk can still stop through a page fault.
//
// It neither allocates nor shares a lock with the loop, so a deadlock cannot stop both. It counts its own ticks instead
// of time, so that a pause of the whole process is not held against the loop.
class LoopWatchdog {
 public:
  // The number of turns that have ended. Thread-safe and lock-free.
  using CountTurns = std::function<std::uint64_t()>;

  // Calls `on_stuck` once, on its own thread, when no turn has ended for `ticks_max` ticks.
  LoopWatchdog(CountTurns count_turns, Duration tick, int ticks_max, std::function<void()> on_stuck);
  ~LoopWatchdog();
  LoopWatchdog(const LoopWatchdog&) = delete;
  LoopWatchdog& operator=(const LoopWatchdog&) = delete;

 private:
  // False when the watchdog ends first.
  [[nodiscard]] bool AwaitStuckLoop(const CountTurns& count_turns, Duration tick, int ticks_max);

  std::mutex mutex_;
  std::condition_variable wake_;
  bool is_ending_ = false;
  ThreadWorker worker_{{.name = "watchdog"}};  // last: its job uses the rest
};

}  // namespace metasrv::io
