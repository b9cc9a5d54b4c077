#include "sim/checkers/ordinary_check.h"

#include <gtest/gtest.h>

#include <vector>

#include "tests/sim/judge_support.h"

namespace metasrv::sim {
namespace {

class AnOrdinaryEvent : public testing::Test {
 protected:
  AnOrdinaryEvent() { check_.OnStall(NodeId(1), At(5000), At(9000)); }

  static Instant At(std::int64_t millis) { return Instant() + Duration::Millis(millis); }

  Verdict verdict_;
  OrdinaryCheck check_{verdict_};
};

TEST_F(AnOrdinaryEvent, MustFailNoCall) {
  check_.OnCallFailed("a write", {net::Code::kUnavailable, "not leader"});
  EXPECT_EQ(Broken(verdict_), kNoCallFails.name);
}

TEST_F(AnOrdinaryEvent, MustNotPutAResentWriteIntoTheLogTwice) {
  check_.OnResent("a write", 1);
  EXPECT_EQ(Broken(verdict_), "");
  check_.OnResent("a write", 2);
  EXPECT_EQ(Broken(verdict_), kResentOnce.name);
}

TEST_F(AnOrdinaryEvent, MustLetACacheBecomeReady) {
  check_.OnCacheNotReady("a cache", At(1000), At(11000));
  EXPECT_EQ(Broken(verdict_), "");
  check_.OnCacheNotReady("a cache", At(1000), At(11001));
  EXPECT_EQ(Broken(verdict_), kCacheBecomesReady.name);
}

TEST_F(AnOrdinaryEvent, MustNotDelayACallDuringAStall) {
  check_.OnWaited("a read", At(1000), At(6000));
  check_.OnWaited("a read", At(8000), At(12000));
  EXPECT_EQ(Broken(verdict_), "");
  check_.OnWaited("a read", At(6000), At(7001));
  EXPECT_EQ(Broken(verdict_), kStallDelaysNothing.name);
}

TEST_F(AnOrdinaryEvent, MustNotDelayAWatchEventDuringAStall) {
  check_.OnApplied(LogIndex(7), At(6000));
  check_.OnApplied(LogIndex(7), At(7000));
  check_.OnApplied(LogIndex(8), At(7500));
  check_.OnWatchEvent("a watch", LogIndex(7), At(8000));
  EXPECT_EQ(Broken(verdict_), "");
  check_.OnWatchEvent("a watch", LogIndex(6), At(8000));
  EXPECT_EQ(Broken(verdict_), kStallDelaysNothing.name);
}

TEST_F(AnOrdinaryEvent, MayDelayAWatchEventByTheSlowJobsSinceItsEntry) {
  const std::vector<io::SimExecutor::SlowJob> slow_jobs = {{At(5000), At(6100)}, {At(6500), At(6700)}};
  check_.OnApplied(LogIndex(7), At(6000));
  check_.OnWatchEvent("a watch", LogIndex(6), At(7300), slow_jobs);
  EXPECT_EQ(Broken(verdict_), "");
  check_.OnWatchEvent("a watch", LogIndex(6), At(7301), slow_jobs);
  EXPECT_EQ(Broken(verdict_), kStallDelaysNothing.name);
}

}  // namespace
}  // namespace metasrv::sim
