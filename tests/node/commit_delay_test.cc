#include "node/requests/commit_delay.h"

#include <gtest/gtest.h>

namespace metasrv::node {
namespace {

class CommitDelayTest : public testing::Test {
 protected:
  void Write(int count, Duration gap, bool overlaps) {
    for (int i = 0; i < count; ++i) {
      now_ = now_ + gap;
      delay_.OnWrite(now_, overlaps);
    }
  }

  Instant now_;
  CommitDelay delay_;
};

TEST_F(CommitDelayTest, ALoneClientNeverWaitsHoweverFastItWrites) {
  Write(1000, Duration::Micros(200), false);
  EXPECT_FALSE(delay_.is_on());
}

TEST_F(CommitDelayTest, RareWritesDoNotWaitEvenIfTheyOverlap) {
  Write(1000, Duration::Millis(2), true);
  EXPECT_FALSE(delay_.is_on());
}

TEST_F(CommitDelayTest, FrequentWritesWaitFromTheFirstOverlapUntilTwoWaitsWereInVain) {
  Write(100, Duration::Micros(667), false);
  Write(1, Duration::Micros(667), true);
  EXPECT_TRUE(delay_.is_on());
  delay_.OnSingleWrite();
  EXPECT_TRUE(delay_.is_on());
  delay_.OnSingleWrite();
  EXPECT_FALSE(delay_.is_on());
}

TEST_F(CommitDelayTest, OneLongPauseDoesNotOutweighTheWritesAfterIt) {
  Write(100, Duration::Micros(667), true);
  Write(1, Duration::Seconds(60), false);
  Write(10, Duration::Micros(667), true);
  EXPECT_TRUE(delay_.is_on());
}

}  // namespace
}  // namespace metasrv::node
