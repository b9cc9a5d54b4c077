#include "sim/checkers/invariants/one_voter.h"

#include <gtest/gtest.h>

#include "tests/sim/judge_support.h"

namespace metasrv::sim {
namespace {

constexpr NodeId kNode(1), kCopy(100);

// A node and its copy send messages under the given directory ids. The membership records the id `recorded`, unless
// that is empty. Returns the violated property, or an empty string.
std::string BothSend(Incarnation original, Incarnation copy, Incarnation recorded) {
  Verdict verdict;
  OneVoter checker(verdict);
  Membership membership = UniformMembership({kNode, NodeId(2)});
  if (recorded != Incarnation()) membership.identity.Record(kNode, recorded);
  checker.OnSend(kNode, kNode, original, membership);
  checker.OnSend(kNode, kNode, original, membership);
  checker.OnSend(kCopy, kNode, copy, membership);
  return Broken(verdict);
}

TEST(OneVoter, ACopyMaySendUnderAnIdOfItsOwn) {
  EXPECT_EQ(BothSend(Incarnation(2), Incarnation(4), Incarnation(2)), "");
  EXPECT_EQ(BothSend(Incarnation(2), Incarnation(5), Incarnation()), "");
}

TEST(OneVoter, ACopyMustNotSendUnderTheIdOfItsOriginal) {
  EXPECT_EQ(BothSend(Incarnation(3), Incarnation(3), Incarnation(3)), kOneProcessPerVoter.name);
}

TEST(OneVoter, TwoImportsMustNotSendForAVoterThatIsNotRecorded) {
  EXPECT_EQ(BothSend(Incarnation(2), Incarnation(4), Incarnation()), kOneProcessPerVoter.name);
}

}  // namespace
}  // namespace metasrv::sim
