#include "io/posix/thread_aside.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <latch>
#include <vector>

#include "io/posix/epoll_loop.h"
#include "io/posix/os_clock.h"

namespace metasrv::io {
namespace {

TEST(ThreadExecutor, DoesAllWorkOffTheLoopAndOneThreadDoesItInOrder) {
  const OsClock clock;
  EpollLoop loop(clock);
  std::vector<int> worked;
  std::vector<int> told;
  {
    ThreadExecutor aside(loop, {});
    for (int i = 0; i < 100; ++i) {
      aside.Run([&worked, i] { worked.push_back(i); },
                [&, i] {
                  told.push_back(i);
                  if (i == 99) loop.Stop();
                });
    }
    EXPECT_TRUE(aside.WaitIdle(Duration::Seconds(100)));
    EXPECT_TRUE(told.empty());
  }
  loop.Run();
  ASSERT_EQ(worked.size(), 100U);
  EXPECT_TRUE(std::ranges::is_sorted(worked));
  EXPECT_EQ(told, worked);
}

TEST(ThreadExecutor, SeveralThreadsWorkAtATimeAndAllOfItIsDoneBeforeTheyEnd) {
  const OsClock clock;
  EpollLoop loop(clock);
  std::latch together(3);
  {
    ThreadExecutor aside(loop, {.threads_max = 3});
    for (int i = 0; i < 3; ++i) aside.Run([&together] { together.arrive_and_wait(); }, [] {});
  }
  EXPECT_TRUE(together.try_wait());
}

TEST(ThreadExecutor, WorkPausesUntilTheLoopTakesTheResults) {
  const OsClock clock;
  EpollLoop loop(clock);
  bool is_delivered = false;
  bool was_delivered = false;
  ThreadExecutor aside(loop, {}, std::chrono::microseconds(0));
  aside.Run([] {}, [&] { is_delivered = true; });
  aside.Run([&] { was_delivered = is_delivered; }, [&] { loop.Stop(); });
  EXPECT_FALSE(aside.WaitIdle(Duration::Millis(20)));
  loop.Run();
  EXPECT_TRUE(was_delivered);
}

}  // namespace
}  // namespace metasrv::io
