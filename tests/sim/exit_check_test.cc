#include "sim/checkers/process/exit_check.h"

#include <gtest/gtest.h>

#include "tests/sim/judge_support.h"

namespace metasrv::sim {
namespace {

class AnExit : public testing::Test {
 protected:
  std::string Check(ExitReason reason, io::ErrorKind error = io::ErrorKind::kIo) {
    Verdict verdict;
    CheckExit({.reason = reason, .text = "", .error = error}, facts_, verdict);
    return Broken(verdict);
  }

  ExitFacts facts_{.directory = {.machine = NodeId(1), .node = NodeId(1), .is_imported = true}, .memberships = {}};
};

TEST_F(AnExit, BlamesTheLogOnlyAfterADiskError) {
  EXPECT_EQ(Check(ExitReason::kLogFailed), kStopsHaveCause.name);
  EXPECT_EQ(Check(ExitReason::kLogFailed, io::ErrorKind::kCorrupt), kStopsHaveCause.name);
  facts_.has_disk_error = true;
  EXPECT_EQ(Check(ExitReason::kLogFailed, io::ErrorKind::kCorrupt), "");
  EXPECT_EQ(Check(ExitReason::kLogFailed, io::ErrorKind::kNoSpace), kFullDiskStopsNoNode.name);
}

TEST_F(AnExit, BlamesTheStateOnlyAfterADiskError) {
  EXPECT_EQ(Check(ExitReason::kStateFailed), kStopsHaveCause.name);
  facts_.has_disk_error = true;
  EXPECT_EQ(Check(ExitReason::kStateFailed), "");
}

TEST_F(AnExit, RejectsOnlyADirectoryThatMayHaveLostItsVote) {
  facts_.memberships = {UniformMembership({NodeId(1), NodeId(2)})};
  EXPECT_EQ(Check(ExitReason::kTimeout), "");
  EXPECT_EQ(Check(ExitReason::kCopy), kVoterIsNotRejected.name);
  facts_.memberships.push_back(UniformMembership({NodeId(2)}));
  EXPECT_EQ(Check(ExitReason::kCopy), "");
}

TEST_F(AnExit, DoesNotRejectAMovedVoter) {
  facts_.memberships = {UniformMembership({NodeId(1), NodeId(2)})};
  facts_.directory.is_moved = true;
  EXPECT_EQ(Check(ExitReason::kCopy), kVoterIsNotRejected.name);
  EXPECT_EQ(Check(ExitReason::kForeignCluster), kVoterIsNotRejected.name);
}

TEST_F(AnExit, DiscardsOnlyAClusterWithoutClientData) {
  EXPECT_EQ(Check(ExitReason::kDiscard), "");
  facts_.has_client_data = true;
  EXPECT_EQ(Check(ExitReason::kDiscard), kDiscardLosesNothing.name);
}

TEST_F(AnExit, GivesUpAnIntactVoteOnlyInATwoVoterCluster) {
  EXPECT_EQ(Check(ExitReason::kSetAside), "");
  facts_.is_voter_of_three_or_more = true;
  EXPECT_EQ(Check(ExitReason::kReopen), "");
  EXPECT_EQ(Check(ExitReason::kSetAside), kQuorumStays.name);
}

}  // namespace
}  // namespace metasrv::sim
