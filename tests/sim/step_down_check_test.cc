#include "sim/checkers/invariants/step_down_check.h"

#include <gtest/gtest.h>

#include "tests/sim/judge_support.h"

namespace metasrv::sim {
namespace {

constexpr NodeId kLeader(1);
constexpr StepDownCheck::Condition kHealthy;
constexpr StepDownCheck::Condition kNoQuorumContact = {.quorum_has_answered = false};
constexpr StepDownCheck::Condition kFull = {.free_bytes = 1000};

class ALeaderInTrouble : public testing::Test {
 protected:
  ALeaderInTrouble() {
    options_.heartbeat_interval = Duration::Millis(100);
    options_.election_timeout_min = Duration::Millis(1000);
  }
  // Lets the leader run in `condition` for `span_ms`, and offers the checker a sample every `step_ms`. Returns the
  // violated property, or an empty string.
  std::string Lead(const StepDownCheck::Condition& condition, std::int64_t span_ms, std::int64_t step_ms = 10) {
    for (std::int64_t passed = 0; passed < span_ms; passed += step_ms) {
      now_ = now_ + Duration::Millis(step_ms);
      if (checker_.IsDue(kLeader, now_, options_)) checker_.OnSample(kLeader, now_, options_, condition);
    }
    return Broken(verdict_);
  }

  RaftOptions options_;
  Instant now_;
  Verdict verdict_;
  StepDownCheck checker_{verdict_};
};

TEST_F(ALeaderInTrouble, ThatNoMajorityAnswersMustStepDown) {
  EXPECT_EQ(Lead(kNoQuorumContact, 1500), "");
  EXPECT_EQ(Lead(kNoQuorumContact, 500), kUnfitLeaderStepsDown.name);
}

TEST_F(ALeaderInTrouble, WithAFullDiskMustStepDown) {
  EXPECT_EQ(Lead(kFull, 1500), "");
  EXPECT_EQ(Lead(kFull, 500), kUnfitLeaderStepsDown.name);
}

TEST_F(ALeaderInTrouble, GetsANewDeadlineAfterQuorumContactOrAMembershipChange) {
  EXPECT_EQ(Lead(kNoQuorumContact, 1500), "");
  EXPECT_EQ(Lead(kHealthy, 100), "");
  EXPECT_EQ(Lead(kNoQuorumContact, 1500), "");
  checker_.Forget(kLeader);
  EXPECT_EQ(Lead(kNoQuorumContact, 1500), "");
}

TEST_F(ALeaderInTrouble, GetsANewDeadlineIfItsDiskHadFreeSpaceBetweenTwoSamples) {
  EXPECT_EQ(Lead(kFull, 1500), "");
  EXPECT_EQ(Lead({.free_bytes = 1000, .space_change_count = 2}, 1500), "");
}

TEST_F(ALeaderInTrouble, IsNotBlamedForTheTimeThatItWasPaused) {
  EXPECT_EQ(Lead(kNoQuorumContact, 60'000, 20'000), "");
}

}  // namespace
}  // namespace metasrv::sim
