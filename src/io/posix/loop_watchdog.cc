#include "io/posix/loop_watchdog.h"

#include <atomic>
#include <chrono>
#include <memory>
#include <utility>

#include "io/posix/thread_name.h"

namespace metasrv::io {

LoopWatchdog::LoopWatchdog(EventLoop& loop, Duration tick, int ticks_max, std::function<void()> on_stuck)
    : thread_([this, &loop, tick, ticks_max, on_stuck = std::move(on_stuck)] {
        NameThisThread("watchdog");
        if (AwaitStuckLoop(loop, tick, ticks_max)) on_stuck();
      }) {}

LoopWatchdog::~LoopWatchdog() {
  {
    const std::lock_guard lock(mutex_);
    is_ending_ = true;
  }
  wake_.notify_one();
  thread_.join();
}

bool LoopWatchdog::AwaitStuckLoop(EventLoop& loop, Duration tick, int ticks_max) {
  const auto has_run = std::make_shared<std::atomic<bool>>(true);
  std::unique_lock lock(mutex_);
  for (int ticks = 0; ticks < ticks_max; ++ticks) {
    if (has_run->exchange(false)) {
      ticks = 0;
      loop.Post([has_run] { *has_run = true; });
    }
    if (wake_.wait_for(lock, std::chrono::microseconds(tick.micros()), [this] { return is_ending_; })) return false;
  }
  return true;
}

}  // namespace metasrv::io
