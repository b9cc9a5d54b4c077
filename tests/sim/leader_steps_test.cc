#include "sim/checkers/invariants/leader_steps.h"

#include <gtest/gtest.h>

#include "tests/sim/judge_support.h"

namespace metasrv::sim {
namespace {

const Membership kAlone = UniformMembership({NodeId(1)});
const Membership kWithLearner = UniformMembership({NodeId(1)}, {NodeId(2)});

// Checks a leader whose term begins at entry 1 and that changes the membership to `next`. Returns the violated
// property, or an empty string.
std::string Change(std::uint64_t commit_end, const Membership& next) {
  const Log log = LogOf({1, 2, 2});
  NodeView leader = ViewOf(1, RoleName::kLeader, 2, commit_end, log);
  leader.membership = &next;
  Verdict verdict;
  CheckMembershipChange(leader, kAlone, verdict);
  return Broken(verdict);
}

TEST(ALeader, ChangesTheMembersOnlyAfterACommitOfItsOwn) {
  EXPECT_EQ(Change(2, kWithLearner), "");
  EXPECT_EQ(Change(1, kAlone), "");
  EXPECT_EQ(Change(1, kWithLearner), kCommitsBeforeChange.name);
}

// Checks a leader that sends entries to `peer`, where node 2 is a learner. Returns the violated property, or an empty
// string.
std::string Send(std::uint64_t commit_end, std::uint64_t peer) {
  const Log log = LogOf({1, 2, 2});
  const Membership members = UniformMembership({NodeId(1), NodeId(3)}, {NodeId(2)});
  NodeView leader = ViewOf(1, RoleName::kLeader, 2, commit_end, log);
  leader.membership = &members;
  Verdict verdict;
  CheckEntriesSent(leader, NodeId(peer), verdict);
  return Broken(verdict);
}

TEST(ALeader, SendsALearnerEntriesOnlyAfterACommitOfItsOwn) {
  EXPECT_EQ(Send(1, 3), "");
  EXPECT_EQ(Send(2, 2), "");
  EXPECT_EQ(Send(1, 2), kCommitsBeforeLearners.name);
}

TEST(ALeader, TransfersLeadershipOnlyToANodeWithAllEntries) {
  const Log log = LogOf({1, 1});
  Verdict verdict;
  CheckLeadershipTransfer(ViewOf(1, RoleName::kLeader, 1, 1, log), NodeId(2), LogIndex(2), verdict);
  EXPECT_EQ(Broken(verdict), "");
  CheckLeadershipTransfer(ViewOf(1, RoleName::kLeader, 1, 1, log), NodeId(2), LogIndex(1), verdict);
  EXPECT_EQ(Broken(verdict), kSuccessorHasLog.name);
}

}  // namespace
}  // namespace metasrv::sim
