// The judges of wrong states: what they forgive, and what they do not.
#include <gtest/gtest.h>

#include "sim/actors/workload/command_maker.h"
#include "sim/checkers/truth/replicas.h"
#include "tests/sim/judge_support.h"

namespace metasrv::sim {
namespace {

class RotTest : public testing::Test {
 protected:
  RotTest() {
    for (const std::uint64_t id : {1, 2}) judges_.OnOpened(NodeId(id), 1, {}, std::nullopt);
  }
  void Trace(std::uint64_t node, TraceKind kind, std::uint64_t a = 0, std::uint64_t b = 0) {
    judges_.OnTrace(NodeId(node), {kind, a, b, {}});
  }

  Verdict verdict_;
  Probes probes_;
  io::World world_{1};
  Judges judges_{world_, TokenOf, verdict_, probes_};
};

TEST_F(RotTest, AQuarantineWithoutRotIsAFalseAlarm) {
  judges_.OnRecordCorrupted(NodeId(2));
  Trace(2, TraceKind::kQuarantined);
  EXPECT_EQ(Broken(verdict_), "");
  Trace(1, TraceKind::kQuarantined);
  EXPECT_EQ(Broken(verdict_), "only a wrong state is quarantined");
}

TEST_F(RotTest, ReadsOfARottenStateAreForgivenUntilItsNodeKnows) {
  EXPECT_TRUE(judges_.MayTrustRead(NodeId(1)));
  judges_.OnRecordCorrupted(NodeId(1));
  EXPECT_TRUE(judges_.IsCorrupt(NodeId(1)));
  EXPECT_FALSE(judges_.MayTrustRead(NodeId(1)));
  EXPECT_TRUE(judges_.MayTrustRead(NodeId(2)));
  EXPECT_EQ(Broken(verdict_), "");
  Trace(1, TraceKind::kQuarantined);
  EXPECT_FALSE(judges_.MayTrustRead(NodeId(1)));
  EXPECT_EQ(Broken(verdict_), "a quarantined state is not served");
}

TEST_F(RotTest, ASnapshotThatIsNotWhatWasAnnouncedIsForgivenToARottenSenderOnly) {
  judges_.OnRecordCorrupted(NodeId(2));
  Trace(1, TraceKind::kSnapshotDamaged, 2, 7);
  EXPECT_EQ(Broken(verdict_), "");
  Trace(2, TraceKind::kSnapshotDamaged, 1, 7);
  EXPECT_EQ(Broken(verdict_), "snapshots arrive whole");
}

TEST_F(RotTest, OnlyTheNodeAndTheSpanOfACorruptStateAreExcused) {
  judges_.OnRecordCorrupted(NodeId(1));
  EXPECT_TRUE(judges_.WasCorrupt(NodeId(1)));
  EXPECT_FALSE(judges_.WasCorrupt(NodeId(2)));
  EXPECT_FALSE(judges_.WasCorrupt(NodeId(1), LogIndex(1)));
}

TEST_F(RotTest, AWipedDiskIsNotRottenAnyMore) {
  judges_.OnRecordCorrupted(NodeId(1));
  judges_.OnOpened(NodeId(1), 2, {}, std::nullopt);
  EXPECT_FALSE(judges_.IsCorrupt(NodeId(1)));
  EXPECT_TRUE(judges_.WasCorrupt(std::nullopt));
}

}  // namespace
}  // namespace metasrv::sim
