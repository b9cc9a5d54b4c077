// Tests how a run and a sweep of seeds reach their verdicts, and how a failure is reported.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "sim/base/probes.h"
#include "sim/base/story_summary.h"
#include "sim/checkers/invariants/ttl_duration.h"
#include "sim/checkers/process/exit_check.h"
#include "sim/checkers/progress.h"
#include "sim/checkers/reports/findings_check.h"
#include "sim/runs/excuses.h"
#include "sim/runs/recovery_times.h"

namespace metasrv::sim {
namespace {

using testing::HasSubstr;

TEST(ProgressWatch, TreatsAReturnToAnEarlierStateAsAStall) {
  ProgressWatch looping;
  ProgressWatch advancing;
  bool has_stalled = false;
  for (std::int64_t second = 0; second < 200; ++second) {
    const Instant now = Instant() + Duration::Seconds(second);
    has_stalled = !looping.Advances(now, second % 2 == 0 ? "down" : "starting", 7);
    EXPECT_TRUE(advancing.Advances(now, "behind", static_cast<std::uint64_t>(second / 100)));
  }
  EXPECT_TRUE(has_stalled);
}

TEST(ALimit, ExcusesOnlyItsKindOfFailureInARunThatHasReachedIt) {
  const Failure early_expiry{FailureClass::kCorrectness, kTtlIsDuration, ""};
  const Failure other{FailureClass::kCorrectness, {"another", "", ""}, ""};
  Probes probes;
  probes.Hit(Limit::kNoMajority);
  EXPECT_EQ(FindExcuse(probes, early_expiry), nullptr);
  probes.Hit(Limit::kRestartWhileLagging);
  ASSERT_NE(FindExcuse(probes, early_expiry), nullptr);
  EXPECT_EQ(FindExcuse(probes, early_expiry)->name, "restart_while_lagging");
  EXPECT_EQ(FindExcuse(probes, other), nullptr);
}

TEST(ALimit, ExcusesNoPropertyThatItDoesNotName) {
  Probes probes;
  for (const LimitRow& row : Limits()) probes.Hit(row.limit);
  for (const FailureClass failure_class : {FailureClass::kCorrectness, FailureClass::kLiveness})
    EXPECT_EQ(FindExcuse(probes, {failure_class, {"another", "", ""}, ""}), nullptr);
}

TEST(ALimit, ExcusesARejectedVoterOnlyIfItHasMoved) {
  const Failure rejection = {FailureClass::kCorrectness, kVoterIsNotRejected, ""};
  Probes probes;
  probes.Hit(Limit::kRestartWhileLagging);
  EXPECT_EQ(FindExcuse(probes, rejection), nullptr);
  probes.Hit(Limit::kMovedAsCopy);
  ASSERT_NE(FindExcuse(probes, rejection), nullptr);
  EXPECT_EQ(FindExcuse(probes, rejection)->name, "moved_as_copy");
}

TEST(RecoveryTimes, ExceedABoundOnlyIfManySeedsAreSlow) {
  std::vector<Recovery> recoveries(1000, {500, 1});
  recoveries[0] = {90'000, 42};
  EXPECT_EQ(RecoveryTimes(recoveries).FindExceededBound(), "");
  EXPECT_THAT(RecoveryTimes(recoveries).Text(), HasSubstr("slowest: seed 42 (90000 ms)"));
  recoveries.resize(1020, {65'000, 2});
  EXPECT_THAT(RecoveryTimes(recoveries).FindExceededBound(), HasSubstr("99th percentile"));
  EXPECT_THAT(RecoveryTimes(std::vector<Recovery>(100, {5000, 1})).FindExceededBound(), HasSubstr("median"));
  EXPECT_EQ(RecoveryTimes(std::vector<Recovery>(10, {5000, 1})).FindExceededBound(), "");
}

TEST(ALongStory, KeepsItsRareEventsAndItsEnd) {
  std::vector<io::StoryLine> story = {{Instant(), "fault: wipe"}, {Instant(), "node 2 gets an empty disk"}};
  for (std::int64_t term = 1; term <= 100; ++term)
    story.push_back({Instant() + Duration::Seconds(term), "node 1 leads in term " + std::to_string(term)});
  const std::vector<std::string> lines = SummarizeStory(story, 20);
  EXPECT_EQ(lines.size(), 20U);
  EXPECT_THAT(lines.front(), HasSubstr("0.000 s  fault: wipe; node 2 gets an empty disk"));
  EXPECT_THAT(lines, testing::Contains(HasSubstr("term 100")));
  EXPECT_THAT(lines.back(), HasSubstr("82 not shown"));
}

TEST(AFinding, DescribesThePresentUnlessItIsANoticeOrARecord) {
  EXPECT_TRUE(DescribesPresent("link_down", "warning"));
  EXPECT_FALSE(DescribesPresent("two_voters", "notice"));
  EXPECT_FALSE(DescribesPresent("repeated_corruption", "urgent"));
}

}  // namespace
}  // namespace metasrv::sim
