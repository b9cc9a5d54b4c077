#include "sim/checkers/invariants/watch_backlog.h"

#include <gtest/gtest.h>

#include "tests/sim/judge_support.h"

namespace metasrv::sim {
namespace {

class AWatchWithABufferOf100Bytes : public ::testing::Test {
 protected:
  static Instant At(std::int64_t millis) { return Instant() + Duration::Millis(millis); }

  Verdict verdict_;
  WatchBacklog backlog_{"the watch", 100, Instant(), verdict_};
};

TEST_F(AWatchWithABufferOf100Bytes, MayEndASecondAfterItsLagLastFitted) {
  backlog_.OnPoll(100, At(1000));
  backlog_.OnEndedAsTooSlow(101, At(2000));
  EXPECT_EQ(Broken(verdict_), "");
}

TEST_F(AWatchWithABufferOf100Bytes, HasASecondToCatchUp) {
  backlog_.OnPoll(100, At(1000));
  backlog_.OnEndedAsTooSlow(101, At(1999));
  EXPECT_EQ(Broken(verdict_), kWatchEndsHaveCause.name);
}

TEST_F(AWatchWithABufferOf100Bytes, IsNotTooSlowWhileItsLagFits) {
  backlog_.OnEndedAsTooSlow(100, At(9000));
  EXPECT_EQ(Broken(verdict_), kWatchEndsHaveCause.name);
}

}  // namespace
}  // namespace metasrv::sim
