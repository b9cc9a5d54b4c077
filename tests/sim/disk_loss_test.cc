#include "sim/model/disk_loss.h"

#include <gtest/gtest.h>

namespace metasrv::sim {
namespace {

constexpr NodeId kA(1), kB(2), kC(3), kD(4), kE(5);

Membership Joint(const NodeSet& before, const NodeSet& after) {
  Membership joint = UniformMembership(Union(before, after));
  joint.configs = {before, after};
  return joint;
}

TEST(DiskLoss, AFaultTakesOnlyADiskThatTheClusterPromisesToDoWithout) {
  const struct {
    const char* what;
    Membership membership;
    DiskLoss loss;
    bool stands;
  } cases[] = {
      {"one of three", UniformMembership({kA, kB, kC}), {kA, {}, false}, true},
      {"the same one again", UniformMembership({kA, kB, kC}), {kA, {kA}, false}, true},
      {"the second of three", UniformMembership({kA, kB, kC}), {kA, {kB}, false}, false},
      {"the second of five", UniformMembership({kA, kB, kC, kD, kE}), {kA, {kB}, false}, true},
      {"the only voter", UniformMembership({kA}, {kB}), {kA, {}, true}, false},
      {"one of a pair", UniformMembership({kA, kB}), {kA, {}, true}, true},
      {"the second of a pair", UniformMembership({kA, kB}), {kA, {kB}, true}, false},
      {"one of two voters that become three", UniformMembership({kA, kB}, {kC}), {kA, {}, false}, false},
      {"the newcomer of a pair", Joint({kA}, {kA, kB}), {kB, {}, true}, true},
      {"the founder of a pair", Joint({kA}, {kA, kB}), {kA, {}, true}, false},
      {"a learner", UniformMembership({kA}, {kB}), {kB, {}, true}, true},
      {"a learner that may be the second of four", UniformMembership({kA, kB, kC}, {kD}), {kD, {kA}, false}, false},
      {"a learner that may be the second of five", UniformMembership({kA, kB, kC, kD}, {kE}), {kE, {kA}, false}, true},
      {"a node that is no member", UniformMembership({kA, kB, kC}), {kD, {kA}, false}, true},
  };
  for (const auto& [what, membership, loss, stands] : cases) {
    EXPECT_EQ(StandsDiskLoss(membership, loss), stands) << what;
  }
}

}  // namespace
}  // namespace metasrv::sim
