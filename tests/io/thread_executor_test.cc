#include "io/real/posix/thread_executor.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <latch>
#include <vector>

#include "io/real/posix/epoll_loop.h"
#include "io/real/posix/os_clock.h"

namespace metasrv::io {
namespace {

TEST(ThreadExecutor, DoesAllWorkOffTheLoopAndOneThreadDoesItInOrder) {
  const OsClock clock;
  EpollLoop loop(clock);
  std::vector<int> worked;
  std::vector<int> completed;
  {
    ThreadExecutor executor(loop, {});
    for (int i = 0; i < 100; ++i) {
      executor.Run([&worked, i] { worked.push_back(i); },
                   [&, i] {
                     completed.push_back(i);
                     if (i == 99) loop.Stop();
                   });
    }
    EXPECT_TRUE(executor.WaitIdle(Duration::Seconds(100)));
    EXPECT_TRUE(completed.empty());
  }
  loop.Run();
  ASSERT_EQ(worked.size(), 100U);
  EXPECT_TRUE(std::ranges::is_sorted(worked));
  EXPECT_EQ(completed, worked);
}

TEST(ThreadExecutor, SeveralThreadsWorkConcurrentlyAndTheDestructorWaitsForThem) {
  const OsClock clock;
  EpollLoop loop(clock);
  std::latch together(3);
  {
    ThreadExecutor executor(loop, {.threads_max = 3});
    for (int i = 0; i < 3; ++i) executor.Run([&together] { together.arrive_and_wait(); }, [] {});
  }
  EXPECT_TRUE(together.try_wait());
}

TEST(ThreadExecutor, WorkPausesUntilTheLoopTakesTheResults) {
  const OsClock clock;
  EpollLoop loop(clock);
  bool is_delivered = false;
  bool was_delivered = false;
  ThreadExecutor executor(loop, {}, std::chrono::microseconds(0));
  executor.Run([] {}, [&] { is_delivered = true; });
  executor.Run([&] { was_delivered = is_delivered; }, [&] { loop.Stop(); });
  EXPECT_FALSE(executor.WaitIdle(Duration::Millis(20)));
  loop.Run();
  EXPECT_TRUE(was_delivered);
}

}  // namespace
}  // namespace metasrv::io
