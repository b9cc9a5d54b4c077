#include "loadgen/schedule.h"

#include <gtest/gtest.h>

namespace metasrv::loadgen {
namespace {

using std::chrono::milliseconds;

TEST(Schedule, WorkersTakeEvenlySpacedStartTimesInTurn) {
  const Schedule schedule{.start = SteadyTime(milliseconds(7)), .rate = 500, .workers = 3};
  EXPECT_EQ(schedule.start, schedule.Due(1, 0));
  EXPECT_EQ(schedule.start + milliseconds(4), schedule.Due(3, 0));
  EXPECT_EQ(schedule.start + milliseconds(6), schedule.Due(1, 1));
}

TEST(Schedule, RoundingDoesNotAccumulate) {
  const Schedule schedule{.start = {}, .rate = 1500, .workers = 1};
  EXPECT_EQ(schedule.start + std::chrono::hours(1), schedule.Due(1, std::uint64_t{1500} * 3600));
}

}  // namespace
}  // namespace metasrv::loadgen
