#include "node/background_budget.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <list>
#include <memory>
#include <string>
#include <vector>

#include "tests/support/node_world.h"

namespace metasrv::node {
namespace {

using Priority = BackgroundBudget::Priority;

// Background work that never ends. The completion of each step submits the next one.
struct EndlessJob {
  explicit EndlessJob(std::unique_ptr<io::Executor> paced) : thread(std::move(paced)) { Step(); }
  void Step() {
    thread->Run([this] { ++steps; }, [this] { Step(); });
  }

  std::unique_ptr<io::Executor> thread;
  int steps = 0;
};

class BackgroundBudgetTest : public testing::Test {
 protected:
  BackgroundBudgetTest() { world_.loop.cpu_time_per_job = Duration::Millis(1); }

  std::unique_ptr<io::Executor> Paced(Priority priority) {
    return std::make_unique<PacedExecutor>(context_, thread_, priority);
  }
  EndlessJob& Begin(Priority priority) { return jobs_.emplace_back(Paced(priority)); }

  // Resets the step count of every job, and lets `span` pass while the node takes `writes_per_second` writes.
  void RunWithWrites(int writes_per_second, Duration span = Duration::Seconds(1)) {
    for (EndlessJob& job : jobs_) job.steps = 0;
    for (Duration passed; passed < span; passed = passed + Duration::Millis(2)) {
      for (int i = 0; i < writes_per_second / 500; ++i) context_.budget->CountWrite();
      world_.loop.RunFor(Duration::Millis(2));
    }
  }

  test::NodeWorld world_;
  test::Machine& machine_ = world_.Add(1);
  test::FixedLatencyExecutor thread_{world_.loop};
  Context context_{NodeOptions(),
                   {world_.loop,
                    world_.loop,
                    *machine_.transport,
                    machine_.log,
                    machine_.state,
                    machine_.trace,
                    machine_.on_loop,
                    machine_.on_loop,
                    machine_.on_loop,
                    0,
                    {}},
                   {},
                   std::make_shared<BackgroundBudget>(NodeOptions().busy_write_gap)};
  std::list<EndlessJob> jobs_;
};

TEST_F(BackgroundBudgetTest, WorkIsThrottledOnlyWhileTheNodeTakesManyWrites) {
  const EndlessJob& job = Begin(Priority::kLow);
  RunWithWrites(0);
  EXPECT_EQ(job.steps, 1000);
  RunWithWrites(500);
  EXPECT_EQ(job.steps, 1000);
  RunWithWrites(10'000);  // lets the budget measure the new write rate
  RunWithWrites(10'000);
  EXPECT_NEAR(job.steps, 50, 1);
  RunWithWrites(0);
  EXPECT_NEAR(job.steps, 1000, 50);
}

TEST_F(BackgroundBudgetTest, JobsOfLowPriorityShareATwentiethOfACore) {
  for (int i = 0; i < 5; ++i) Begin(Priority::kLow);
  RunWithWrites(10'000);
  RunWithWrites(10'000);
  for (const EndlessJob& job : jobs_) EXPECT_NEAR(job.steps, 10, 1);
}

TEST_F(BackgroundBudgetTest, ATransferKeepsHalfACoreAndOtherJobsYieldWithoutStarving) {
  const EndlessJob& transfer = Begin(Priority::kHigh);
  const EndlessJob& other = Begin(Priority::kLow);
  RunWithWrites(10'000);
  RunWithWrites(10'000);
  EXPECT_NEAR(transfer.steps, 500, 1);
  EXPECT_GT(other.steps, 0);
  EXPECT_LT(other.steps, 10);
}

TEST_F(BackgroundBudgetTest, BackupsShareAQuarterOfACoreAlsoBesideATransfer) {
  Begin(Priority::kHigh);
  const EndlessJob& first = Begin(Priority::kBackup);
  const EndlessJob& second = Begin(Priority::kBackup);
  RunWithWrites(10'000);
  RunWithWrites(10'000);
  EXPECT_NEAR(first.steps, 125, 1);
  EXPECT_NEAR(second.steps, 125, 1);
}

TEST_F(BackgroundBudgetTest, ContinuationsKeepTheirOrderWhenTheNodeBecomesIdle) {
  const auto paced = Paced(Priority::kLow);
  std::vector<int> order;
  world_.loop.cpu_time_per_job = Duration::Millis(100);
  RunWithWrites(10'000);
  paced->Run([] {}, [&] { order.push_back(1); });
  RunWithWrites(0, Duration::Millis(100));
  paced->Run([] {}, [&] { order.push_back(2); });
  RunWithWrites(0, Duration::Millis(100));
  EXPECT_TRUE(order.empty());
  RunWithWrites(0, Duration::Seconds(2));
  EXPECT_EQ(order, (std::vector{1, 2}));
}

TEST_F(BackgroundBudgetTest, DestructionDropsRunningAndDelayedContinuations) {
  auto paced = Paced(Priority::kLow);
  const auto calls = std::make_shared<int>(0);
  RunWithWrites(10'000);
  paced->Run([] {}, [calls] { ++*calls; });
  RunWithWrites(10'000, Duration::Millis(2));
  paced->Run([] {}, [calls] { ++*calls; });
  paced.reset();
  RunWithWrites(10'000);
  EXPECT_EQ(*calls, 0);
  EXPECT_EQ(calls.use_count(), 1);
}

// A leader for which twenty writes per second count as busy. Each step of background work takes 50 ms of CPU time.
class BusyNodeTest : public testing::Test {
 protected:
  BusyNodeTest() {
    world_.loop.cpu_time_per_job = Duration::Millis(50);
    leader_.options.single = true;
    leader_.options.busy_write_gap = Duration::Millis(100);
  }
  void StartLeader() {
    world_.Start(1);
    ASSERT_TRUE(world_.RunUntil([&] { return leader_.started.has_value(); }));
  }
  void WriteFor(std::int64_t seconds) {
    for (std::int64_t i = 0; i < 20 * seconds; ++i) {
      world_.Put(1, "key" + std::to_string(i), std::string(200, 'v'));
      world_.loop.RunFor(Duration::Millis(50));
    }
  }

  test::NodeWorld world_;
  test::Machine& leader_ = world_.Add(1);
};

TEST_F(BusyNodeTest, TheScrubberYieldsToAnExport) {
  leader_.options.state_scrub_interval = Duration::Millis(100);
  StartLeader();
  WriteFor(3);
  test::FixedLatencyExecutor thread(world_.loop);
  const EndlessJob exporting(world_.node(1).Pace(thread));
  leader_.trace.events.clear();
  WriteFor(10);
  EXPECT_NEAR(exporting.steps, 50, 1);
  EXPECT_NEAR(std::ranges::count(leader_.trace.events, TraceKind::kStateScrubbed, &TraceEvent::kind), 3, 1);
}

TEST_F(BusyNodeTest, ASnapshotIsSentWithHalfACoreAndAtFullSpeedOnceTheWritesEnd) {
  leader_.options.snapshot_logs_since_last = 20;
  leader_.options.max_applied_log_to_keep = 2;
  leader_.options.snapshot_chunk_bytes = 200;  // one record per chunk
  StartLeader();
  WriteFor(10);
  world_.Add(2).options.join = {leader_.endpoint};
  world_.Start(2);
  WriteFor(3);
  const std::uint64_t chunks = world_.node(2).status().transfers.received_bytes / 200;
  EXPECT_GT(chunks, 10U);
  EXPECT_LT(chunks, 50U);
  EXPECT_TRUE(world_.RunUntil([&] { return world_[2].started.has_value(); }, Duration::Seconds(6)));
}

}  // namespace
}  // namespace metasrv::node
