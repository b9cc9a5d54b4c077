#include "sim/checkers/invariants/ttl_duration.h"

#include <gtest/gtest.h>

#include "tests/sim/judge_support.h"

namespace metasrv::sim {
namespace {

class ATimeToLive : public testing::Test {
 protected:
  static constexpr std::int64_t kStart = 1'000'000;

  ATimeToLive() { Advance(0); }

  void Advance(std::int64_t millis) { ttls_.OnTime(Instant() + Duration::Millis(millis), kStart + millis); }
  void SetClocksAhead(std::uint64_t count) {
    for (std::uint64_t id = 1; id <= count; ++id) ttls_.OnClock(NodeId(id), NodeId(id), 60'000, Duration());
    ttls_.OnVoters({NodeId(1), NodeId(2), NodeId(3)});
  }
  // Lets a record with a time to live of 10 s expire after `millis`. Returns the violated property, or an empty string.
  std::string ExpireAfter(std::int64_t millis) {
    ttls_.OnEntry(ttls_.now(), {10'000}, {10'000}, kStart);
    Advance(millis);
    ttls_.OnLogTime(kStart + 10'001);
    return Broken(verdict_);
  }

  Verdict verdict_;
  TtlDuration ttls_{verdict_};
};

TEST_F(ATimeToLive, MayEndWhenItHasPassed) { EXPECT_EQ(ExpireAfter(10'000), ""); }

TEST_F(ATimeToLive, MustNotEndEarlier) { EXPECT_EQ(ExpireAfter(9'990), kTtlIsDuration.name); }

TEST_F(ATimeToLive, MustNotFollowAMinorityOfTheClocks) {
  SetClocksAhead(1);
  EXPECT_EQ(ExpireAfter(8'000), kTtlIsDuration.name);
}

TEST_F(ATimeToLive, MayFollowAMajorityOfTheClocks) {
  SetClocksAhead(2);
  EXPECT_EQ(ExpireAfter(0), "");
}

TEST_F(ATimeToLive, MustBeExtendedWhileLogTimeLags) {
  ttls_.OnEntry(ttls_.now(), {100}, {105}, kStart - 20'000);
  EXPECT_EQ(Broken(verdict_), "");
  ttls_.OnEntry(ttls_.now(), {100}, {100}, kStart - 20'000);
  EXPECT_EQ(Broken(verdict_), kLagExtendsTtl.name);
}

}  // namespace
}  // namespace metasrv::sim
