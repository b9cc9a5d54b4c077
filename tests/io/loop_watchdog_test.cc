#include "io/real/posix/loop_watchdog.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <future>

namespace metasrv::io {
namespace {

TEST(LoopWatchdog, ReportsALoopOnlyAfterTheGivenNumberOfTicksWithoutATurn) {
  // The loop completes a turn at every second tick of the watchdog, and hangs from tick 20 on.
  std::uint64_t next_tick = 0;
  const auto count_turns = [&next_tick] { return std::min<std::uint64_t>(next_tick++, 20) / 2; };
  std::promise<std::uint64_t> reported_at;
  const LoopWatchdog watchdog(count_turns, Duration::Micros(100), 3, [&] { reported_at.set_value(next_tick - 1); });
  EXPECT_EQ(reported_at.get_future().get(), 23U);
}

TEST(LoopWatchdog, EndsWithoutWaitingForItsTick) {
  bool is_stuck = false;
  {
    const LoopWatchdog watchdog([] { return 0U; }, Duration::Seconds(3600), 1, [&] { is_stuck = true; });
  }
  EXPECT_FALSE(is_stuck);
}

}  // namespace
}  // namespace metasrv::io
