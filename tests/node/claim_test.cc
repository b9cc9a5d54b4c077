// Tests a member's response to a probe that asks whether the cluster lists the sender.
#include <gtest/gtest.h>

#include "lifecycle/lifecycle.h"
#include "tests/support/raft_cluster.h"

namespace metasrv::lifecycle {
namespace {

TEST(Claim, EndsWhenTheRemovalIsAppendedAlthoughTheNodeTableStillHasTheNode) {
  const NodeId member(1);
  const NodeId asker(2);
  const Endpoint here{"one", 1};
  const Endpoint there{"two", 1};
  test::RaftCluster cluster;
  cluster.CreateRecorded({member});
  const Raft& raft = cluster.raft(member);
  Lifecycle lifecycle({.node = member, .instance_id = 1, .address = here}, {raft.incarnation(), {.home = here}}, raft,
                      Instant(), Prng(1));
  View view{.raft = raft, .addresses = {{member, here}, {asker, there}}, .recorded = {{member, here}, {asker, there}}};
  ASSERT_FALSE(lifecycle.Step(Instant(), {view, DirectoryStored{}}).exit.has_value());
  const ProbeRequest question{{.node = asker, .instance_id = 2, .address = there}};
  EXPECT_TRUE(lifecycle.AnswerTo(question, view).claims);
  view.addresses.erase(asker);
  EXPECT_FALSE(lifecycle.AnswerTo(question, view).claims);
}

}  // namespace
}  // namespace metasrv::lifecycle
