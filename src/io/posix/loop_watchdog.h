#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>
#include <thread>

#include "io/event_loop.h"

namespace metasrv::io {

// Notices from a thread of its own that an event loop no longer runs tasks. The node's watch of its disk runs on the
// loop, which a hanging disk can still stop through a page fault.
//
// It counts its own ticks instead of time, so that a pause of the whole process is not held against the loop.
class LoopWatchdog {
 public:
  // Calls `on_stuck` once, on its own thread, when a task has waited for `ticks_max` ticks. `loop` outlives this.
  LoopWatchdog(EventLoop& loop, Duration tick, int ticks_max, std::function<void()> on_stuck);
  ~LoopWatchdog();
  LoopWatchdog(const LoopWatchdog&) = delete;
  LoopWatchdog& operator=(const LoopWatchdog&) = delete;

 private:
  // False when the watchdog ends first.
  [[nodiscard]] bool AwaitStuckLoop(EventLoop& loop, Duration tick, int ticks_max);

  std::mutex mutex_;
  std::condition_variable wake_;
  bool is_ending_ = false;
  std::thread thread_;
};

}  // namespace metasrv::io
