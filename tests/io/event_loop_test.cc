#include "tests/io/event_loop_contract.h"

#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <cerrno>
#include <cstddef>
#include <cstdlib>
#include <fstream>
#include <functional>
#include <string>
#include <thread>
#include <vector>

#include "common/check.h"
#include "io/real/posix/epoll_loop.h"
#include "io/real/posix/os_clock.h"

namespace metasrv::test {

INSTANTIATE_TEST_SUITE_P(Epoll, EventLoopContract, testing::Values(&MakeEpollLoopWorld));
INSTANTIATE_TEST_SUITE_P(Simulated, EventLoopContract, testing::Values(&MakeSimLoopWorld));

namespace {

class EpollLoopTest : public testing::Test {
 protected:
  io::OsClock clock_;
  io::EpollLoop loop_{clock_};
};

TEST_F(EpollLoopTest, TasksOfManyThreadsAllRunAndEachThreadsInItsOrder) {
  constexpr int kThreads = 4;
  constexpr int kTasks = 2000;
  std::vector<int> next(kThreads, 0);
  int left = kThreads * kTasks;
  std::vector<std::thread> posters;
  for (int poster = 0; poster < kThreads; ++poster) {
    posters.emplace_back([&, poster] {
      for (int i = 0; i < kTasks; ++i) {
        loop_.Post([&, poster, i] {
          EXPECT_EQ(next[static_cast<std::size_t>(poster)]++, i);
          if (--left == 0) loop_.Stop();
        });
      }
    });
  }
  loop_.Run();
  for (std::thread& poster : posters) poster.join();
  EXPECT_EQ(left, 0);
}

TEST_F(EpollLoopTest, StoppingDropsAndDestroysWhatHasNotRun) {
  const auto token = std::make_shared<int>(0);
  bool ran = false;
  loop_.Post([&] {
    loop_.RunAt(clock_.Now() + Duration::Seconds(1000), [token] {});
    loop_.RunAt(clock_.Now(), [&ran, token] { ran = true; });
    loop_.Stop();
  });
  loop_.Post([&ran, token] { ran = true; });
  loop_.Run();
  loop_.Post([&ran, token] { ran = true; });
  EXPECT_FALSE(ran);
  EXPECT_EQ(token.use_count(), 1);
}

bool IsAsleep(pid_t thread) {
  std::string stat;
  std::getline(std::ifstream("/proc/self/task/" + std::to_string(thread) + "/stat"), stat);
  return stat.contains(") S ");
}

// The loop also wakes by itself once a second, so without the wake-up these posts would take an hour.
TEST_F(EpollLoopTest, APostWakesALoopThatWaitsForAFarTimer) {
  constexpr int kPosts = 3600;
  std::atomic<pid_t> thread = 0;
  std::atomic<int> ran = 0;
  loop_.RunAt(clock_.Now() + Duration::Seconds(100000), [] {});
  loop_.RunAt(Instant::Never(), [] {});
  loop_.Post([&] { thread = gettid(); });
  std::thread runner([&] { loop_.Run(); });
  for (int post = 0; post < kPosts; ++post) {
    while (ran < post || !IsAsleep(thread)) std::this_thread::yield();
    loop_.Post([&] { ++ran; });
  }
  loop_.Post([&] { loop_.Stop(); });
  runner.join();
  EXPECT_EQ(ran, kPosts);
}

// A file that is ready as long as `value` says so.
class Event final : public io::FileHandler {
 public:
  Event(io::EpollLoop& loop, unsigned value, std::function<void()> on_ready)
      : loop_(loop), file_(eventfd(value, EFD_NONBLOCK)), on_ready_(std::move(on_ready)) {
    watched_ = loop_.Watch(file_, EPOLLIN, *this).value();
  }
  ~Event() {
    Forget();
    close(file_);
  }
  Event(const Event&) = delete;
  Event& operator=(const Event&) = delete;

  void Forget() {
    if (watched_ != 0) loop_.Forget(std::exchange(watched_, 0));
  }
  void WatchFor(std::uint32_t events) { EXPECT_TRUE(loop_.Change(watched_, events)); }

 private:
  void OnReady(std::uint32_t events) override {
    EXPECT_EQ(events, std::uint32_t{EPOLLIN});
    on_ready_();
  }

  io::EpollLoop& loop_;
  const int file_;
  const std::function<void()> on_ready_;
  io::WatchedFile watched_ = 0;
};

TEST_F(EpollLoopTest, AFileIsTakenCareOfAsLongAsItIsReady) {
  int calls = 0;
  const Event silent(loop_, 0, [] { FAIL() << "it is not ready"; });
  const Event event(loop_, 1, [&] {
    if (++calls == 3) loop_.Stop();
  });
  loop_.Run();
  EXPECT_EQ(calls, 3);
}

TEST_F(EpollLoopTest, AFileThatIsForgottenIsNotHeardOfAnyMoreNotEvenInTheSameTurn) {
  std::vector<std::unique_ptr<Event>> events;
  int calls = 0;
  for (int i = 0; i < 8; ++i) {
    events.push_back(std::make_unique<Event>(loop_, 1, [&] {
      ++calls;
      for (const auto& event : events) event->Forget();
      loop_.Post([&] { loop_.Post([&] { loop_.Stop(); }); });
    }));
  }
  loop_.Run();
  EXPECT_EQ(calls, 1);
}

TEST_F(EpollLoopTest, WhatIsWatchedForMayChange) {
  int calls = 0;
  std::unique_ptr<Event> event;
  event = std::make_unique<Event>(loop_, 1, [&] {
    if (++calls > 1) return loop_.Stop();
    event->WatchFor(0);
    loop_.RunAt(clock_.Now() + Duration::Millis(5), [&] {
      EXPECT_EQ(calls, 1);
      event->WatchFor(EPOLLIN);
    });
  });
  loop_.Run();
  EXPECT_EQ(calls, 2);
}

TEST_F(EpollLoopTest, ATurnEndsWithWhatHasGatheredAndGoesOnAtOnceWhenThereIsMore) {
  std::vector<std::string> ran;
  int left = 3;
  loop_.AtTurnEnd([&] {
    ran.emplace_back("end");
    if (--left == 0) loop_.Stop();
    return left > 0;
  });
  loop_.Post([&] { ran.emplace_back("a"); });
  loop_.Post([&] { ran.emplace_back("b"); });
  loop_.Run();
  EXPECT_EQ(ran, (Names{"a", "b", "end", "end", "end"}));
}

TEST_F(EpollLoopTest, WhatAHandlerPostsRunsBeforeItsTurnEnds) {
  std::vector<std::string> ran;
  const Event event(loop_, 1, [&] { loop_.Post([&] { ran.emplace_back("task"); }); });
  loop_.AtTurnEnd([&] {
    ran.emplace_back("end");
    loop_.Stop();
    return false;
  });
  loop_.Run();
  EXPECT_EQ(ran, (Names{"task", "end"}));
}

// Moves only when it is read.
struct TickingClock final : io::Clock {
  [[nodiscard]] Instant Now() const override { return Instant::FromMicros(++readings); }
  [[nodiscard]] Instant AwakeNow() const override { return Now(); }
  [[nodiscard]] WallMillis WallNow() const override { return {}; }
  [[nodiscard]] Duration ThreadCpuTime() const override { return {}; }
  mutable std::int64_t readings = 0;
};

TEST(APollingLoop, RunsItsTimersOnTimeWithoutATurnForEachLook) {
  const TickingClock clock;
  io::EpollLoop loop(clock);
  loop.AllowBusyPoll();
  for (int write = 0; write < 100; ++write) loop.NoteDiskWrite();
  const Instant due = clock.Now() + Duration::Micros(100);
  loop.RunAt(due, [&] { loop.Stop(); });
  loop.Run();
  EXPECT_LT(clock.Now(), due + Duration::Micros(10));
  EXPECT_EQ(loop.turns().count(), 1U);
}

// Refuses a system call to this thread for good, as container runtimes do with those that they do not know.
void Forbid(std::uint32_t call) {
  std::array<sock_filter, 4> program = {{
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, call, 0, 1),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPERM),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
  }};
  const sock_fprog filter{program.size(), program.data()};
  CHECK_EQ(prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0), 0);
  CHECK_EQ(prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter), 0);
}

TEST_F(EpollLoopTest, FilesAreTakenCareOfWhereAContainerForbidsTheWaitWithPrecision) {
  const auto run = [this] {
    Forbid(SYS_epoll_pwait2);
    const Event event(loop_, 1, [] { std::_Exit(0); });
    loop_.AtTurnEnd([]() -> bool { std::_Exit(1); });
    loop_.Run();
  };
  EXPECT_EXIT(run(), testing::ExitedWithCode(0), "");
}

TEST_F(EpollLoopTest, TurnsAreTimedWithoutTheirWaiting) {
  loop_.Post([&] {
    const Instant end = clock_.Now() + Duration::Millis(25);
    while (clock_.Now() < end) {
    }
    loop_.RunAt(clock_.Now() + Duration::Millis(300), [&] { loop_.Post([&] { loop_.Stop(); }); });
  });
  loop_.Run();
  const DurationTotals turns = loop_.turns().Totals();
  EXPECT_EQ(turns.took[6].second - turns.took[4].second, 1U) << "one turn took 20 to 100 ms";
  EXPECT_GE(turns.count, 2U);
  EXPECT_GE(turns.sum_millis, 25);
  EXPECT_LT(turns.sum_millis, 250);
}

}  // namespace
}  // namespace metasrv::test
