#include "sim/checkers/invariants/making_way.h"

#include <gtest/gtest.h>

#include "tests/sim/judge_support.h"

namespace metasrv::sim {
namespace {

constexpr NodeId kLeader(1);
constexpr StepDownCheck::Condition kWell;
constexpr StepDownCheck::Condition kUnheard = {.quorum_has_answered = false};
constexpr StepDownCheck::Condition kFull = {.free_bytes = 1000};

class ALeaderInTrouble : public testing::Test {
 protected:
  ALeaderInTrouble() {
    options_.heartbeat_interval = Duration::Millis(100);
    options_.election_timeout_min = Duration::Millis(1000);
  }
  // It sends something every `step_ms` for `span_ms`. Returns what is broken then.
  std::string Lead(const StepDownCheck::Condition& condition, std::int64_t span_ms, std::int64_t step_ms = 10) {
    for (std::int64_t passed = 0; passed < span_ms; passed += step_ms) {
      now_ = now_ + Duration::Millis(step_ms);
      if (judge_.IsDue(kLeader, now_, options_)) judge_.OnSample(kLeader, now_, options_, condition);
    }
    return Broken(verdict_);
  }

  RaftOptions options_;
  Instant now_;
  Verdict verdict_;
  StepDownCheck judge_{verdict_};
};

TEST_F(ALeaderInTrouble, ThatNoMajorityAnswersMustStepDown) {
  EXPECT_EQ(Lead(kUnheard, 1500), "");
  EXPECT_EQ(Lead(kUnheard, 500), kUnfitLeaderStepsDown.name);
}

TEST_F(ALeaderInTrouble, WithAFullDiskMustStepDown) {
  EXPECT_EQ(Lead(kFull, 1500), "");
  EXPECT_EQ(Lead(kFull, 500), kUnfitLeaderStepsDown.name);
}

TEST_F(ALeaderInTrouble, HasItsWholeTimeAgainAfterAnAnswerOrAChangeOfMembers) {
  EXPECT_EQ(Lead(kUnheard, 1500), "");
  EXPECT_EQ(Lead(kWell, 100), "");
  EXPECT_EQ(Lead(kUnheard, 1500), "");
  judge_.Forget(kLeader);
  EXPECT_EQ(Lead(kUnheard, 1500), "");
}

TEST_F(ALeaderInTrouble, HasItsWholeTimeAgainWhenItsDiskHadRoomBetweenTwoLooks) {
  EXPECT_EQ(Lead(kFull, 1500), "");
  EXPECT_EQ(Lead({.free_bytes = 1000, .space_change_count = 2}, 1500), "");
}

TEST_F(ALeaderInTrouble, IsNotBlamedForTheTimeThatItWasPaused) { EXPECT_EQ(Lead(kUnheard, 60'000, 20'000), ""); }

}  // namespace
}  // namespace metasrv::sim
