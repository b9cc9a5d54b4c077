// Elections after a follower's connection to its leader was closed.
#include <gtest/gtest.h>

#include "tests/support/node_world.h"

namespace metasrv::node {
namespace {

using test::NodeWorld;

// How long nodes 2 and 3 take to acknowledge a write after node 1, their leader, has crashed.
Duration Failover(NodeWorld& world, std::initializer_list<std::pair<std::uint64_t, Duration>> disconnects) {
  EXPECT_TRUE(world.Put(1, "k", "v").ok());
  world.loop.RunFor(Duration::Millis(5));
  world.Crash(1);
  const Instant crashed = world.loop.Now();
  for (const auto& [id, delay] : disconnects) {
    world.loop.RunAt(crashed + delay, [&world, id] { world[id].transport->Disconnect(world[1].endpoint); });
  }
  EXPECT_TRUE(world.Put(2, "k", "w").ok());
  return world.loop.Now() - crashed;
}

TEST(CrashedLeader, IsReplacedWithinATenthOfASecond) {
  NodeWorld world;
  world.GrowTo(3);
  EXPECT_LT(Failover(world, {{2, Duration()}, {3, Duration()}}), Duration::Millis(30));
}

TEST(CrashedLeader, IsReplacedQuicklyWhenOneFollowerNoticesLate) {
  NodeWorld world;
  world.GrowTo(3);
  EXPECT_LT(Failover(world, {{2, Duration()}, {3, Duration::Millis(50)}}), Duration::Millis(100));
}

TEST(CrashedLeader, IsReplacedQuicklyRightAfterAFollowerHasRestarted) {
  NodeWorld world;
  world.GrowTo(3);
  world.Crash(3);
  world.Start(3);
  EXPECT_LT(Failover(world, {{2, Duration()}, {3, Duration()}}), Duration::Millis(100));
}

TEST(CrashedLeader, WithALeaseIsWaitedOutAlsoByFollowersWithoutOne) {
  NodeWorld world;
  world.GrowTo(3);
  world.Crash(1);
  world[1].options.raft.lease = true;
  world.Start(1);
  world.loop.RunFor(Duration::Seconds(5));
  static_cast<void>(world.node(world.AwaitLeader()).TransferLeadership(NodeId(1)));
  ASSERT_TRUE(world.RunUntil([&] { return world.node(1).raft().leads(); }));
  const Duration gap = Failover(world, {{2, Duration()}, {3, Duration()}});
  EXPECT_GT(gap, world[1].options.raft.LeaseSpan());
  EXPECT_LT(gap, Duration::Millis(1050));
}

TEST(SilentLeader, IsReplacedAfterTheElectionTimeout) {
  NodeWorld world;
  world.GrowTo(3);
  EXPECT_GT(Failover(world, {}), Duration::Millis(990));
}

TEST(LiveLeader, IsNotDeposedByOneFollowerWithABrokenLink) {
  NodeWorld world;
  world.GrowTo(3);
  const Term term = world.node(1).raft().term();
  for (int i = 0; i < 50; ++i) {
    world[2].transport->Disconnect(world[1].endpoint);
    world.loop.RunFor(Duration::Millis(130));
  }
  EXPECT_TRUE(world.node(1).raft().leads());
  EXPECT_EQ(world.node(2).raft().term(), term);
}

}  // namespace
}  // namespace metasrv::node
