#include "sim/checkers/invariants/watch_backlog.h"

#include <gtest/gtest.h>

#include "tests/sim/judge_support.h"

namespace metasrv::sim {
namespace {

class AWatchBeyondItsBuffer : public testing::Test {
 protected:
  AWatchBeyondItsBuffer() { backlog_.OnPushed(101, Instant(), true); }

  void PushAfter(std::int64_t millis, bool is_kept) {
    backlog_.OnPushed(1, Instant() + Duration::Millis(millis), is_kept);
  }

  Verdict verdict_;
  WatchBacklog backlog_{"the watch", 100, verdict_};
};

TEST_F(AWatchBeyondItsBuffer, HasASecondToCatchUp) {
  PushAfter(999, false);
  EXPECT_EQ(Broken(verdict_), kWatchEndsHaveCause.name);
}

TEST_F(AWatchBeyondItsBuffer, IsTooSlowAfterThatSecond) {
  PushAfter(1000, true);
  EXPECT_EQ(Broken(verdict_), kWatchEndsHaveCause.name);
}

TEST_F(AWatchBeyondItsBuffer, GetsAnotherSecondOnceItHasCaughtUp) {
  backlog_.OnTaken(1);
  PushAfter(1000, true);
  PushAfter(1999, true);
  EXPECT_EQ(Broken(verdict_), "");
}

TEST_F(AWatchBeyondItsBuffer, DeliversNothingOnceItIsTooSlow) {
  PushAfter(1000, false);
  EXPECT_EQ(Broken(verdict_), "");
  backlog_.OnTaken(101);
  EXPECT_EQ(Broken(verdict_), kWatchEndsHaveCause.name);
}

TEST(AWatchWithAnInitialFlush, MayKeepTheBacklogOfItsFlushButNoMore) {
  Verdict verdict;
  WatchBacklog backlog("the watch", 100, verdict);
  backlog.OnFlushBegun();
  backlog.OnPushed(500, Instant(), true);
  backlog.OnPushed(500, Instant() + Duration::Seconds(2), true);
  backlog.OnFlushEnded();
  backlog.OnPushed(1, Instant() + Duration::Seconds(3), true);
  EXPECT_EQ(Broken(verdict), "");
  backlog.OnPushed(1, Instant() + Duration::Seconds(4), true);
  EXPECT_EQ(Broken(verdict), kWatchEndsHaveCause.name);
}

}  // namespace
}  // namespace metasrv::sim
