#include "sim/checkers/invariants/removal_quorum.h"

#include <gtest/gtest.h>

#include "tests/sim/judge_support.h"

namespace metasrv::sim {
namespace {

const NodeId kOne(1), kTwo(2), kThree(3);
constexpr Duration kSilenceMax = Duration::Seconds(1);

Instant At(std::int64_t millis) { return Instant::FromMicros(millis * 1000); }

// Node 1 leads three voters, has last heard node 2 and node 3 at these moments, and begins to
// remove node 3 at 5000 ms.
std::string Judge(std::int64_t two_ms, std::int64_t three_ms, bool is_elected_since = false) {
  Verdict verdict;
  RemovalQuorum judge(verdict);
  judge.OnMessageReceived(kOne, kTwo, At(two_ms));
  judge.OnMessageReceived(kOne, kThree, At(three_ms));
  if (is_elected_since) judge.OnElected(kOne);
  const Membership before = UniformMembership({kOne, kTwo, kThree});
  const Membership joint = {.configs = {{kOne, kTwo, kThree}, {kOne, kTwo}}, .nodes = before.nodes};
  const Log log = LogOf({1});
  NodeView leader = ViewOf(1, RoleName::kLeader, 1, 1, log);
  leader.membership = &joint;
  judge.OnChanged(leader, before, At(5000), kSilenceMax);
  return Broken(verdict);
}

TEST(RemovalQuorum, AcceptsTheRemovalOfASilentVoter) { EXPECT_EQ(Judge(4500, 1000), ""); }

TEST(RemovalQuorum, WantsAMajorityOfThoseThatRemainNotOfThoseThatAreThere) {
  EXPECT_EQ(Judge(1000, 4500), "changes leave a quorum");
}

TEST(RemovalQuorum, WantsANewLeaderToHearTheOthersFirst) {
  EXPECT_EQ(Judge(4500, 4500, true), "changes leave a quorum");
}

TEST(RemovalQuorum, WantsALeaderToHearTheLearnerThatItPromotes) {
  for (const auto& [heard_ms, broken] : {std::pair(4500, ""), {1000, "changes leave a quorum"}}) {
    Verdict verdict;
    RemovalQuorum judge(verdict);
    judge.OnMessageReceived(kOne, kTwo, At(heard_ms));
    const Membership joint = {.configs = {{kOne}, {kOne, kTwo}}, .nodes = {kOne, kTwo}};
    const Log log = LogOf({1});
    NodeView leader = ViewOf(1, RoleName::kLeader, 1, 1, log);
    leader.membership = &joint;
    judge.OnChanged(leader, UniformMembership({kOne}, {kTwo}), At(5000), kSilenceMax);
    EXPECT_EQ(Broken(verdict), broken);
  }
}

}  // namespace
}  // namespace metasrv::sim
