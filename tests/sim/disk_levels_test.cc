#include "sim/checkers/invariants/disk_levels.h"

#include <gtest/gtest.h>

#include "tests/sim/judge_support.h"

namespace metasrv::sim {
namespace {

// Runs ten back-to-back writes of `write_ms` each, with an election timeout of one second. Returns the property that is
// violated if the node then reports `level`, or an empty string.
std::string AfterTenWrites(std::int64_t write_ms, DiskLevel level) {
  DiskLevels levels;
  Instant now;
  for (int i = 0; i < 10; ++i) {
    levels.OnIssued(now);
    now = now + Duration::Millis(write_ms);
    levels.OnDurable(now);
  }
  Verdict verdict;
  levels.OnLevel(NodeId(1), level, now, Duration::Seconds(1), verdict);
  return Broken(verdict);
}

TEST(ADisk, IsSlowOnlyIfASingleWriteTakesLong) {
  EXPECT_EQ(AfterTenWrites(500, DiskLevel::kSlow), "");
  EXPECT_EQ(AfterTenWrites(499, DiskLevel::kSlow), kSlowDisksAreSlow.name);
  EXPECT_EQ(AfterTenWrites(5000, DiskLevel::kStalled), kSlowDisksAreSlow.name);
}

}  // namespace
}  // namespace metasrv::sim
