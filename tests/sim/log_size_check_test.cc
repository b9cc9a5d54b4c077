#include "sim/checkers/log_size_check.h"

#include <gtest/gtest.h>

#include "tests/sim/judge_support.h"

namespace metasrv::sim {
namespace {

std::string Check(const LogBounds& bounds) {
  Verdict verdict;
  CheckLogSize(NodeId(1), {.begin = LogIndex(10), .flushed_end = LogIndex(15), .applied_end = LogIndex(22)}, bounds,
               verdict);
  return Broken(verdict);
}

TEST(LogSizeCheck, FindsAFlushThatIsDue) {
  EXPECT_EQ(Check({.flush_at = 8, .flushed_max = {}}), "");
  EXPECT_EQ(Check({.flush_at = 7, .flushed_max = {}}), kLogIsBounded.name);
}

TEST(LogSizeCheck, FindsEntriesThatShouldBePurged) {
  EXPECT_EQ(Check({.flush_at = {}, .flushed_max = 5}), "");
  EXPECT_EQ(Check({.flush_at = {}, .flushed_max = 4}), kLogIsBounded.name);
}

}  // namespace
}  // namespace metasrv::sim
