#include "sim/checkers/believed_membership.h"

#include <gtest/gtest.h>

#include "tests/sim/judge_support.h"

namespace metasrv::sim {
namespace {

Membership Of(const NodeSet& voters) { return {.configs = {voters}, .nodes = voters}; }

TEST(BelievedMembership, ACrashBringsBackWhatWasBeforeAnEntryThatIsNotDurable) {
  const Membership one = Of({NodeId(1)});
  const Membership two = Of({NodeId(1), NodeId(2)});
  MembershipHistory known(Id(1, 0), one);
  DiskLedger disk = DiskOf({AppendOf({1})});
  BelievedMembership believed(known);
  EXPECT_FALSE(believed.Follow(known, disk));

  disk.Issue(AppendOf({1}, 1));
  known.Append(Entry::OfMembership(Id(1, 1), two));
  EXPECT_TRUE(believed.Follow(known, disk));
  EXPECT_EQ(believed.now(), two);
  EXPECT_EQ(believed.AfterCrash(disk), (std::vector<Membership>{one, two}));
  disk.Complete();
  EXPECT_EQ(believed.AfterCrash(disk), std::vector<Membership>{two});
}

}  // namespace
}  // namespace metasrv::sim
