#include "sim/checkers/invariants/watch_progress.h"

#include <gtest/gtest.h>

#include "tests/sim/judge_support.h"

namespace metasrv::sim {
namespace {

class AnOpenWatch : public testing::Test {
 protected:
  void Pass(int elections, bool has_leader, std::uint64_t applied_end) {
    for (int poll = 0; poll < elections * WatchProgress::kPollsPerElection; ++poll) {
      progress_.OnPoll({has_leader, LogIndex(applied_end), LogIndex(9)});
    }
  }

  Verdict verdict_;
  WatchProgress progress_{NodeId(1), LogIndex(5), {Duration::Seconds(1), {}, {}}, verdict_};
};

TEST_F(AnOpenWatch, MustBeginWithWhatWasApplied) {
  progress_.OnBegun(LogIndex(4), Instant());
  EXPECT_EQ(Broken(verdict_), kWatchBeginsCurrent.name);
}

TEST_F(AnOpenWatch, MustEndAfterOneLongPeriodWithoutALeader) {
  Pass(10, false, 9);
  Pass(1, true, 9);
  Pass(10, false, 9);
  EXPECT_EQ(Broken(verdict_), "");
  Pass(3, false, 9);
  EXPECT_EQ(Broken(verdict_), kWatchProgresses.name);
}

TEST_F(AnOpenWatch, MustEndIfItsNodeHasALeaderButStaysBehind) {
  Pass(13, true, 5);
  EXPECT_EQ(Broken(verdict_), kWatchProgresses.name);
}

TEST_F(AnOpenWatch, MustSurviveAShortLossOfContactOnAMember) {
  progress_.OnBegun(LogIndex(5), Instant());
  progress_.OnEndedAsOutOfTouch(false, Instant() + Duration::Seconds(1));
  progress_.OnEndedAsOutOfTouch(true, Instant() + Duration::Seconds(10));
  EXPECT_EQ(Broken(verdict_), "");
  progress_.OnEndedAsOutOfTouch(true, Instant() + Duration::Seconds(9));
  EXPECT_EQ(Broken(verdict_), kWatchEndIsNeeded.name);
}

}  // namespace
}  // namespace metasrv::sim
