// Tests what the checkers forgive a corrupt state, and what they do not.
#include <gtest/gtest.h>

#include "sim/actors/workload/command_maker.h"
#include "sim/checkers/truth/histories.h"
#include "tests/sim/judge_support.h"

namespace metasrv::sim {
namespace {

class CorruptStates : public testing::Test {
 protected:
  CorruptStates() {
    for (const std::uint64_t id : {1, 2}) replicas_.OnOpened(NodeId(id), {1});
  }
  void Trace(std::uint64_t node, TraceKind kind, std::uint64_t a = 0, std::uint64_t b = 0) {
    replicas_.OnTrace(NodeId(node), {kind, a, b, {}});
  }

  Verdict verdict_;
  Probes probes_;
  io::World world_{1};
  Branch branch_{world_, TokenOf, verdict_, probes_};
  Replicas& replicas_ = branch_.replicas;
};

TEST_F(CorruptStates, AQuarantineWithoutCorruptionIsAFalseAlarm) {
  replicas_.OnRecordCorrupted(NodeId(2));
  Trace(2, TraceKind::kQuarantined);
  EXPECT_EQ(Broken(verdict_), "");
  Trace(1, TraceKind::kQuarantined);
  EXPECT_EQ(Broken(verdict_), "only a wrong state is quarantined");
}

TEST_F(CorruptStates, ReadsOfACorruptStateAreForgivenUntilItsNodeKnows) {
  EXPECT_TRUE(replicas_.MayTrustRead(NodeId(1)));
  replicas_.OnRecordCorrupted(NodeId(1));
  EXPECT_TRUE(replicas_.IsCorrupt(NodeId(1)));
  EXPECT_FALSE(replicas_.MayTrustRead(NodeId(1)));
  EXPECT_TRUE(replicas_.MayTrustRead(NodeId(2)));
  EXPECT_EQ(Broken(verdict_), "");
  Trace(1, TraceKind::kQuarantined);
  EXPECT_FALSE(replicas_.MayTrustRead(NodeId(1)));
  EXPECT_EQ(Broken(verdict_), "a quarantined state is not served");
}

TEST_F(CorruptStates, ASnapshotThatIsNotWhatWasAnnouncedIsForgivenToACorruptSenderOnly) {
  replicas_.OnRecordCorrupted(NodeId(2));
  Trace(1, TraceKind::kSnapshotDamaged, 2, 7);
  EXPECT_EQ(Broken(verdict_), "");
  Trace(2, TraceKind::kSnapshotDamaged, 1, 7);
  EXPECT_EQ(Broken(verdict_), "snapshots arrive whole");
}

TEST_F(CorruptStates, OnlyTheNodeAndTheSpanOfACorruptStateAreExcused) {
  replicas_.OnRecordCorrupted(NodeId(1));
  EXPECT_TRUE(replicas_.WasCorrupt(NodeId(1)));
  EXPECT_FALSE(replicas_.WasCorrupt(NodeId(2)));
  EXPECT_FALSE(replicas_.WasCorrupt(NodeId(1), LogIndex(1)));
}

TEST_F(CorruptStates, AWipedDiskIsNotCorruptAnyMore) {
  replicas_.OnRecordCorrupted(NodeId(1));
  replicas_.OnOpened(NodeId(1), {2});
  EXPECT_FALSE(replicas_.IsCorrupt(NodeId(1)));
  EXPECT_TRUE(replicas_.WasCorrupt(std::nullopt));
}

}  // namespace
}  // namespace metasrv::sim
