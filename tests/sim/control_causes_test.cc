#include "sim/checkers/invariants/control_causes.h"

#include <gtest/gtest.h>

#include "tests/sim/judge_support.h"

namespace metasrv::sim {
namespace {

class ARequestedRemoval : public testing::Test {
 protected:
  ARequestedRemoval() { causes_.OnSent(1, "removal"); }

  Verdict verdict_;
  ControlCauses causes_{verdict_};
};

TEST_F(ARequestedRemoval, MayTakeEffectAtAnyTimeWhileItsOutcomeIsUnknown) {
  EXPECT_FALSE(causes_.HasEffect(1));
  causes_.OnEffect("removal");
  EXPECT_TRUE(causes_.HasEffect(1));
  EXPECT_EQ(Broken(verdict_), "");
}

TEST_F(ARequestedRemoval, MustNotBeRefusedOnceItHasBegun) {
  causes_.OnEffect("removal");
  causes_.OnRefused(1);
  EXPECT_EQ(Broken(verdict_), kRefusalHasNoEffect.name);
}

TEST_F(ARequestedRemoval, MustNotBeginAfterItsRefusal) {
  causes_.OnRefused(1);
  EXPECT_EQ(Broken(verdict_), "");
  causes_.OnEffect("removal");
  EXPECT_EQ(Broken(verdict_), kRefusalHasNoEffect.name);
}

TEST_F(ARequestedRemoval, MayBeRefusedIfAnEarlierRequestExplainsTheEffect) {
  causes_.OnSent(2, "removal");
  causes_.OnEffect("removal");
  causes_.OnRefused(2);
  EXPECT_EQ(Broken(verdict_), "");
}

TEST_F(ARequestedRemoval, ExplainsNoOtherEffect) {
  causes_.OnEffect("transfer");
  EXPECT_EQ(Broken(verdict_), kRefusalHasNoEffect.name);
}

}  // namespace
}  // namespace metasrv::sim
