#include "sim/checkers/invariants/watch_silence.h"

#include <gtest/gtest.h>

#include "tests/sim/judge_support.h"

namespace metasrv::sim {
namespace {

class AnOpenWatch : public testing::Test {
 protected:
  void PassWithoutLeader(int elections) {
    for (int poll = 0; poll < elections * WatchSilence::kPollsPerElection; ++poll) silence_.OnPoll(false);
  }

  Verdict verdict_;
  WatchSilence silence_{NodeId(1), verdict_};
};

TEST_F(AnOpenWatch, MustEndAfterOneLongSilence) {
  PassWithoutLeader(10);
  silence_.OnPoll(true);
  PassWithoutLeader(10);
  EXPECT_EQ(Broken(verdict_), "");
  PassWithoutLeader(3);
  EXPECT_EQ(Broken(verdict_), kWatchNeedsLeader.name);
}

TEST_F(AnOpenWatch, IsOutOfTouchOnlyWithoutALeader) {
  silence_.OnEndedAsOutOfTouch(false);
  EXPECT_EQ(Broken(verdict_), "");
  silence_.OnEndedAsOutOfTouch(true);
  EXPECT_EQ(Broken(verdict_), kWatchNeedsLeader.name);
}

}  // namespace
}  // namespace metasrv::sim
