#include "sim/checkers/invariants/retirement.h"

#include <gtest/gtest.h>

#include "tests/sim/judge_support.h"

namespace metasrv::sim {
namespace {

// Checks the role of `node` when entry 1 makes node 2 the only voter, or sets the voters to `configs`. Returns the
// violated property, or an empty string.
std::string ViolatedProperty(std::uint64_t node, RoleName role, std::uint64_t commit_end,
                             const std::vector<NodeSet>& configs = {{NodeId(2)}}) {
  const Log log = LogOf({1, 1});
  const Membership membership = {.configs = configs, .nodes = configs.front()};
  NodeView view = ViewOf(node, role, 1, commit_end, log);
  view.membership = &membership;
  Verdict verdict;
  CheckRetirement(view, Id(1, 1), verdict);
  return Broken(verdict);
}

TEST(Retirement, WaitsUntilTheRemovalIsCommitted) {
  EXPECT_EQ(ViolatedProperty(1, RoleName::kLeader, 1), "");
  EXPECT_EQ(ViolatedProperty(1, RoleName::kLearner, 1), kRetirement.name);
}

TEST(Retirement, IsDueOnceTheRemovalIsCommitted) {
  EXPECT_EQ(ViolatedProperty(1, RoleName::kLearner, 2), "");
  EXPECT_EQ(ViolatedProperty(1, RoleName::kLeader, 2), kRetirement.name);
}

TEST(Retirement, WaitsForTheEndOfAJointMembership) {
  EXPECT_EQ(ViolatedProperty(1, RoleName::kLeader, 2, {{NodeId(2), NodeId(3)}, {NodeId(2)}}), "");
}

TEST(Retirement, IsNotForALeaderThatStaysAVoter) {
  EXPECT_EQ(ViolatedProperty(2, RoleName::kLeader, 2), "");
  EXPECT_EQ(ViolatedProperty(2, RoleName::kFollower, 2), kRetirement.name);
}

}  // namespace
}  // namespace metasrv::sim
