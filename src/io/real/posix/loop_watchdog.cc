#include "io/real/posix/loop_watchdog.h"

#include <chrono>
#include <utility>

namespace metasrv::io {

LoopWatchdog::LoopWatchdog(CountTurns count_turns, Duration tick, int ticks_max, std::function<void()> on_stuck) {
  worker_.Add([this, count_turns = std::move(count_turns), tick, ticks_max, on_stuck = std::move(on_stuck)] {
    if (AwaitStuckLoop(count_turns, tick, ticks_max)) on_stuck();
  });
}

LoopWatchdog::~LoopWatchdog() {
  const MutexLock lock(mutex_);
  is_ending_ = true;
  wake_.notify_one();
}

bool LoopWatchdog::AwaitStuckLoop(const CountTurns& count_turns, Duration tick, int ticks_max) {
  std::uint64_t seen = count_turns();
  MutexLock lock(mutex_);
  for (int silent_ticks = 0; silent_ticks < ticks_max;) {
    if (wake_.wait_for(lock, std::chrono::microseconds(tick.micros()),
                       [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) { return is_ending_; }))
      return false;
    const std::uint64_t turns = count_turns();
    silent_ticks = turns == seen ? silent_ticks + 1 : 0;
    seen = turns;
  }
  return true;
}

}  // namespace metasrv::io
