#include "sim/checkers/process/log_retention.h"

#include <gtest/gtest.h>

#include "tests/sim/judge_support.h"

namespace metasrv::sim {
namespace {

class Retention : public ::testing::Test {
 protected:
  std::string PurgeBefore(std::uint64_t begin, const LogRetention::Needs& needs, Duration after = {}) {
    retention_.OnPurge(LogIndex(begin), needs, Instant() + after);
    return Broken(verdict_);
  }
  void DeliverSnapshotOfEntry(std::uint64_t last) {
    retention_.OnTrace({TraceKind::kSnapshotSendStarted, 2, last, {}}, Instant());
    retention_.OnTrace({TraceKind::kSnapshotSendEnded, 2, 1, {}}, Instant());
  }

  Verdict verdict_;
  LogRetention retention_{NodeId(1), Duration::Seconds(2), verdict_};
};

TEST_F(Retention, FindsAPurgeThatKeepsTooFewEntries) {
  EXPECT_EQ(PurgeBefore(12, {.applied_end = LogIndex(20), .applied_to_keep = 8}), "");
  EXPECT_EQ(PurgeBefore(13, {.applied_end = LogIndex(20), .applied_to_keep = 8}), kLogIsKept.name);
}

TEST_F(Retention, FindsAPurgeOfWhatAFollowerLacks) {
  EXPECT_EQ(PurgeBefore(5, {.applied_end = LogIndex(20), .first_missing = LogIndex(5)}), "");
  EXPECT_EQ(PurgeBefore(6, {.applied_end = LogIndex(20), .first_missing = LogIndex(5)}), kLogIsKept.name);
}

TEST_F(Retention, FindsAPurgePastASentSnapshotWithinItsGracePeriod) {
  DeliverSnapshotOfEntry(9);
  EXPECT_EQ(PurgeBefore(10, {.applied_end = LogIndex(20)}), "");
  EXPECT_EQ(PurgeBefore(11, {.applied_end = LogIndex(20)}, Duration::Seconds(2)), "");
  EXPECT_EQ(PurgeBefore(11, {.applied_end = LogIndex(20)}, Duration::Seconds(1)), kLogIsKept.name);
}

TEST_F(Retention, AnInstalledSnapshotEndsTheGracePeriod) {
  DeliverSnapshotOfEntry(9);
  retention_.OnTrace({TraceKind::kSnapshotInstalled, 15, 0, {}}, Instant());
  EXPECT_EQ(PurgeBefore(18, {.applied_end = LogIndex(20)}), "");
}

}  // namespace
}  // namespace metasrv::sim
