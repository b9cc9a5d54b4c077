#include "sim/checkers/process/stop_check.h"

#include <gtest/gtest.h>

#include <functional>

namespace metasrv::sim {
namespace {

using server::Step;

// Returns whether the checker fails a leader that has acknowledged entry 9 and stops with `archived_end` entries in the
// bucket. `disturb` may change the archive status and the time before the last step.
bool ObjectsToStop(std::uint64_t archived_end, const std::function<void(archive::ArchiveStatus&, Instant&)>& disturb) {
  Verdict verdict;
  StopCheck check(
      NodeId(1), [=](const archive::HistoryId&) { return LogIndex(archived_end); }, verdict);
  server::ArchiveReport report;
  report.status.is_writer = true;
  report.status.history.emplace();
  report.status.full_time.emplace();
  Instant now;
  check.OnClientConnections(1);
  check.OnStep(Step::kTransferLeadership, report, now);
  check.OnAcknowledged(LogIndex(9));
  disturb(report.status, now);
  check.OnStep(Step::kStopNode, report, now);
  return verdict.failed();
}

TEST(StopCheck, DemandsEveryAcknowledgedWriteInTheBucket) {
  const auto nothing = [](archive::ArchiveStatus&, Instant&) {};
  EXPECT_FALSE(ObjectsToStop(10, nothing));
  EXPECT_TRUE(ObjectsToStop(9, nothing));
}

TEST(StopCheck, DemandsNoUploadOfAFollowerOrOfAFailingOrSlowBucket) {
  EXPECT_FALSE(ObjectsToStop(9, [](archive::ArchiveStatus& status, Instant&) { status.is_writer = false; }));
  EXPECT_FALSE(ObjectsToStop(9, [](archive::ArchiveStatus& status, Instant&) { ++status.failures; }));
  EXPECT_FALSE(ObjectsToStop(9, [](archive::ArchiveStatus&, Instant& now) { now = now + Duration::Seconds(2); }));
}

TEST(StopCheck, ObjectsToANodeThatStopsWhileAClientIsConnected) {
  Verdict verdict;
  StopCheck check(NodeId(1), {}, verdict);
  check.OnNodeStopped();
  EXPECT_FALSE(verdict.failed());
  check.OnClientConnections(1);
  check.OnNodeStopped();
  EXPECT_TRUE(verdict.failed());
}

}  // namespace
}  // namespace metasrv::sim
