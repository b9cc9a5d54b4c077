#include "io/posix/loop_watchdog.h"

#include <gtest/gtest.h>

#include <atomic>
#include <future>

namespace metasrv::io {
namespace {

// Runs its first `tasks` tasks at once, and then none.
class HangingLoop final : public EventLoop {
 public:
  explicit HangingLoop(int tasks) : tasks_(tasks) {}
  void Post(Task task) override {
    if (posted++ < tasks_) task();
  }
  TimerId RunAt(Instant /*at*/, Task /*task*/) override { return 1; }
  void Cancel(TimerId /*timer*/) override {}

  std::atomic<int> posted = 0;

 private:
  const int tasks_;
};

TEST(LoopWatchdog, ReportsALoopOnlyOnceItHasStoppedRunningTasks) {
  HangingLoop loop(20);
  std::promise<int> posted_when_stuck;
  const LoopWatchdog watchdog(loop, Duration::Micros(100), 3, [&] { posted_when_stuck.set_value(loop.posted); });
  EXPECT_EQ(posted_when_stuck.get_future().get(), 21);
}

TEST(LoopWatchdog, EndsWithoutWaitingForItsTick) {
  HangingLoop loop(0);
  bool is_stuck = false;
  {
    const LoopWatchdog watchdog(loop, Duration::Seconds(3600), 1, [&] { is_stuck = true; });
  }
  EXPECT_FALSE(is_stuck);
}

}  // namespace
}  // namespace metasrv::io
