#include "sim/checkers/invariants/removal_quorum.h"

#include <gtest/gtest.h>

#include "tests/sim/judge_support.h"

namespace metasrv::sim {
namespace {

const NodeId kOne(1), kTwo(2), kThree(3);
constexpr Duration kSilenceMax = Duration::Seconds(1);

Instant At(std::int64_t millis) { return Instant::FromMicros(millis * 1000); }

// Node 1 leads three voters, last heard from node 2 at `two_ms` and from node 3 at `three_ms`, and begins to remove
// node 3 at 5000 ms. Returns the violated property, or an empty string.
std::string ViolatedProperty(std::int64_t two_ms, std::int64_t three_ms, bool is_elected_since = false) {
  Verdict verdict;
  RemovalQuorum checker(verdict);
  checker.OnMessageReceived(kOne, kTwo, At(two_ms));
  checker.OnMessageReceived(kOne, kThree, At(three_ms));
  if (is_elected_since) checker.OnElected(kOne);
  const Membership before = UniformMembership({kOne, kTwo, kThree});
  const Membership joint = {.configs = {{kOne, kTwo, kThree}, {kOne, kTwo}}, .nodes = before.nodes};
  const Log log = LogOf({1});
  NodeView leader = ViewOf(1, RoleName::kLeader, 1, 1, log);
  leader.membership = &joint;
  checker.OnChanged(leader, before, At(5000), kSilenceMax);
  return Broken(verdict);
}

TEST(RemovalQuorum, AcceptsTheRemovalOfASilentVoter) { EXPECT_EQ(ViolatedProperty(4500, 1000), ""); }

TEST(RemovalQuorum, RequiresContactWithAMajorityOfTheRemainingVoters) {
  EXPECT_EQ(ViolatedProperty(1000, 4500), "changes leave a quorum");
}

TEST(RemovalQuorum, RequiresANewLeaderToHearFromTheOthersFirst) {
  EXPECT_EQ(ViolatedProperty(4500, 4500, true), "changes leave a quorum");
}

TEST(RemovalQuorum, RequiresContactWithALearnerThatIsPromoted) {
  for (const auto& [heard_ms, broken] : {std::pair(4500, ""), {1000, "changes leave a quorum"}}) {
    Verdict verdict;
    RemovalQuorum checker(verdict);
    checker.OnMessageReceived(kOne, kTwo, At(heard_ms));
    const Membership joint = {.configs = {{kOne}, {kOne, kTwo}}, .nodes = {kOne, kTwo}};
    const Log log = LogOf({1});
    NodeView leader = ViewOf(1, RoleName::kLeader, 1, 1, log);
    leader.membership = &joint;
    checker.OnChanged(leader, UniformMembership({kOne}, {kTwo}), At(5000), kSilenceMax);
    EXPECT_EQ(Broken(verdict), broken);
  }
}

}  // namespace
}  // namespace metasrv::sim
