#include "sim/checkers/invariants/watch_span.h"

#include <gtest/gtest.h>

#include "tests/sim/judge_support.h"

namespace metasrv::sim {
namespace {

class AnOpenWatch : public testing::Test {
 protected:
  Verdict verdict_;
  WatchSpan span_{NodeId(1), LogIndex(5), Duration::Seconds(1), verdict_};
};

TEST_F(AnOpenWatch, MustBeginWithWhatWasApplied) {
  span_.OnBegun(LogIndex(4), Instant());
  EXPECT_EQ(Broken(verdict_), kWatchBeginsCurrent.name);
}

TEST_F(AnOpenWatch, MustSurviveAShortLossOfContactOnAMember) {
  span_.OnBegun(LogIndex(5), Instant());
  span_.OnEndedAsOutOfTouch(false, Instant() + Duration::Seconds(1));
  span_.OnEndedAsOutOfTouch(true, Instant() + Duration::Seconds(10));
  EXPECT_EQ(Broken(verdict_), "");
  span_.OnEndedAsOutOfTouch(true, Instant() + Duration::Seconds(9));
  EXPECT_EQ(Broken(verdict_), kWatchEndIsNeeded.name);
}

}  // namespace
}  // namespace metasrv::sim
