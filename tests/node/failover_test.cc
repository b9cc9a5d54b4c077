// Tests the election that begins when a follower's connection to its leader closes.
#include <gtest/gtest.h>

#include "node/wire.h"
#include "tests/support/node_world.h"

namespace metasrv::node {
namespace {

using test::NodeWorld;

// Crashes node 1, the leader, and returns how long nodes 2 and 3 take to acknowledge a write. Each node in
// `disconnects` sees its connection close after the given delay.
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

// Forms a cluster of three in which only the leader, node 1, is configured for leases.
void LeadWithLease(NodeWorld& world) {
  world.GrowTo(3);
  world.Crash(1);
  world[1].options.raft.lease = true;
  world.Start(1);
  world.loop.RunFor(Duration::Seconds(5));
  static_cast<void>(world.node(world.AwaitLeader()).TransferLeadership(NodeId(1)));
  ASSERT_TRUE(world.RunUntil([&] { return world.node(1).raft().leads(); }));
}

TEST(CrashedLeader, IsReplacedOnlyAfterItsLeaseEvenIfTheFollowersUseNoLeases) {
  NodeWorld world;
  LeadWithLease(world);
  const Duration gap = Failover(world, {{2, Duration()}, {3, Duration()}});
  EXPECT_GT(gap, world[1].options.raft.LeaseSpan(world[1].options.raft.Promise()));
  EXPECT_LT(gap, Duration::Millis(250));
}

TEST(CrashedLeader, WithALeaseIsReplacedQuicklyRightAfterAFollowerHasRestarted) {
  NodeWorld world;
  LeadWithLease(world);
  world.Crash(3);
  world.Start(3);
  EXPECT_LT(Failover(world, {{2, Duration()}, {3, Duration()}}), Duration::Millis(300));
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

TEST(LiveLeader, IsNotDeposedWhenACopyOfItsDirectoryExits) {
  NodeWorld world;
  world.GrowTo(3);
  const Raft& leader = world.node(1).raft();
  const Term term = leader.term();
  const Endpoint there{"copy", 1};
  test::FakeTransport copy(world.network, there);
  MessageEncoder encoder({NodeId(1), there, leader.incarnation(), leader.cluster()});
  const VoteRequest pre_vote{.term = Term(term.value() + 1), .pre_vote = true};
  world.loop.RunFor(Duration::Millis(50));
  for (const std::uint64_t id : {2U, 3U}) {
    copy.Send(world[id].endpoint, encoder.Encode(NodeId(id), pre_vote));
  }
  world.loop.RunFor(Duration::Millis(2));
  for (const std::uint64_t id : {2U, 3U}) world[id].transport->Disconnect(there);
  world.loop.RunFor(Duration::Seconds(1));
  EXPECT_EQ(world.node(2).raft().term(), term);
}

}  // namespace
}  // namespace metasrv::node
