// Tests that leadership moves to the healthiest node, and that a degraded member does not delay the others.
#include <gtest/gtest.h>

#include "common/remedy_action.h"
#include "consensus/fitness.h"
#include "tests/node/copies.h"

namespace metasrv::node {
namespace {

using test::NodeWorld;

constexpr std::uint64_t kLowSpace = std::uint64_t{400} << 20U;

TEST(Fitness, IsFasterNeverHoldsInBothDirections) {
  std::vector<Fitness> all;
  for (int flags = 0; flags < 12; ++flags) {
    for (const std::int64_t millis : {0, 1, 30, 400}) {
      all.push_back({static_cast<DiskLevel>(flags / 4), flags % 2 == 0, flags % 4 < 2, Duration::Millis(millis)});
    }
  }
  for (const Fitness& one : all) {
    for (const Fitness& other : all) EXPECT_FALSE(IsFaster(one, other) && IsFaster(other, one));
  }
}

class ThreeNodes : public testing::Test {
 protected:
  ThreeNodes() { world.GrowTo(3); }

  void SetLatencies(std::int64_t first_ms, std::int64_t second_ms, std::int64_t third_ms) {
    world[1].log.latency = Duration::Millis(first_ms);
    world[2].log.latency = Duration::Millis(second_ms);
    world[3].log.latency = Duration::Millis(third_ms);
  }
  void WriteFor(Duration span) {
    for (const Instant end = world.loop.Now() + span; world.loop.Now() < end;) {
      world.Put(2, "k", "v");
      world.loop.RunFor(Duration::Millis(100));
    }
  }
  [[nodiscard]] Term term() { return world.node(1).raft().term(); }

  NodeWorld world;
};

TEST_F(ThreeNodes, ALeaderThatStaysMuchSlowerThanBothFollowersTransfersLeadershipOnce) {
  const Term before = term();
  SetLatencies(200, 1, 1);
  WriteFor(Duration::Seconds(1));
  EXPECT_EQ(world.AwaitLeader(), 1U);
  WriteFor(Duration::Seconds(3));
  EXPECT_NE(world.AwaitLeader(), 1U);
  WriteFor(Duration::Seconds(30));
  EXPECT_EQ(term().value(), before.value() + 1);
}

TEST_F(ThreeNodes, ALeaderStaysWhileAMajorityIsAsSlow) {
  const Term before = term();
  SetLatencies(200, 150, 1);
  WriteFor(Duration::Seconds(30));
  EXPECT_EQ(term(), before);
}

TEST_F(ThreeNodes, ALeaderThatRefusesWritesTransfersLeadershipOnlyIfAMajorityHasFreeSpace) {
  world[1].log.free_bytes = world[2].log.free_bytes = kLowSpace;
  world.loop.RunFor(Duration::Seconds(10));
  EXPECT_EQ(world.AwaitLeader(), 1U);
  world[2].log.free_bytes = UINT64_MAX;
  world.loop.RunFor(Duration::Seconds(3));
  EXPECT_TRUE(world.Put(1, "k", "v").ok());
}

TEST_F(ThreeNodes, ALeaderThatRefusesWritesTransfersLeadershipWhileAFollowerIsDown) {
  world.Crash(3);
  world.loop.RunFor(Duration::Seconds(3));
  world[1].log.free_bytes = kLowSpace;
  world.loop.RunFor(Duration::Seconds(3));
  EXPECT_EQ(world.AwaitLeader(), 2U);
  EXPECT_TRUE(world.Put(1, "k", "v").ok());
}

TEST_F(ThreeNodes, ASlowLeaderStaysWhileEveryQuorumNeedsItsDisk) {
  const Term before = term();
  world.Crash(3);
  SetLatencies(700, 1, 1);
  WriteFor(Duration::Seconds(30));
  EXPECT_EQ(term(), before);
}

TEST_F(ThreeNodes, TransfersBackOffWhenTheSlownessFollowsTheLeadership) {
  const Term before = term();
  for (const Instant end = world.loop.Now() + Duration::Seconds(150); world.loop.Now() < end;) {
    const std::uint64_t leader = world.AwaitLeader();
    SetLatencies(leader == 1 ? 200 : 1, leader == 2 ? 200 : 1, leader == 3 ? 200 : 1);
    WriteFor(Duration::Seconds(1));
  }
  EXPECT_EQ(term().value(), before.value() + 2) << "at once, and after a minute; the next one after two more";
}

TEST_F(ThreeNodes, ASlowLeaderStaysUntilItsBackupHasEnded) {
  auto backup = world.node(1).LocalState().value();
  SetLatencies(200, 1, 1);
  WriteFor(Duration::Seconds(30));
  EXPECT_EQ(world.AwaitLeader(), 1U);
  backup.reset();
  WriteFor(Duration::Seconds(5));
  EXPECT_NE(world.AwaitLeader(), 1U);
}

TEST_F(ThreeNodes, ALeaderPassesOverAFollowerThatIsNotReady) {
  world.node(2).SetReady(false);
  WriteFor(Duration::Seconds(1));
  EXPECT_EQ(world.node(1).TransferLeadership(std::nullopt).to, NodeId(3));
  WriteFor(Duration::Seconds(1));
  world.node(3).HandOver([] {});
  WriteFor(Duration::Seconds(1));
  EXPECT_EQ(world.AwaitLeader(), 1U);
}

TEST_F(ThreeNodes, TheLogNamesTheCauseOfEachChangeOfTheLeader) {
  EXPECT_TRUE(world[1].trace.Has("voters 1, 2, 3; learners none"));
  ASSERT_EQ(world.node(1).TransferLeadership(NodeId(2)).status, TransferStatus::kStarted);
  world.loop.RunFor(Duration::Seconds(1));
  EXPECT_TRUE(
      world[1].trace.Has("stepped down as the leader of term 1: it transferred leadership to node 2 on request"));
  EXPECT_TRUE(world[2].trace.Has("was elected the leader of term 2"));
  EXPECT_TRUE(world[3].trace.Has("lost node 1 as the leader of term 1: it transfers leadership"));
  EXPECT_TRUE(world[3].trace.Has("follows node 2, the leader of term 2"));
  world.network.cut_off = {world[2].endpoint, world[3].endpoint};
  world.loop.RunFor(Duration::Seconds(5));
  EXPECT_TRUE(world[2].trace.Has("stepped down as the leader of term 2: no quorum"));
  EXPECT_TRUE(world[1].trace.Has("lost node 2 as the leader of term 2: it has sent nothing"));
}

TEST_F(ThreeNodes, ElectALeaderThoughEveryFsyncOutlastsTheElectionTimeout) {
  SetLatencies(2500, 2500, 2500);
  world.Crash(1);
  EXPECT_TRUE(world.RunUntil([&] { return world.Put(2, "k", "v").ok(); }, Duration::Seconds(90)));
}

TEST_F(ThreeNodes, ANodeWhoseCommittedEntriesTheLeaderLacksStopsAndKeepsThem) {
  world.Crash(3);
  const io::LogContents earlier = world[2].log.contents;
  world.Crash(2);
  // Node 2 acknowledges a write, and then its disk is rolled back to before that write.
  world.Start(2);
  ASSERT_TRUE(world.RunUntil([&] { return world.Put(1, "k", "acknowledged").ok(); }));
  const std::vector<Entry> kept = world[1].log.contents.entries;
  world.network.cut_off = {world[1].endpoint};
  world.Crash(2);
  world[2].log.contents = earlier;
  world[2].state = sm::MemStore();
  world.Start(2);
  world.Start(3);
  ASSERT_TRUE(world.RunUntil([&] { return world.Put(3, "k", "other").ok(); }));
  world.network.cut_off.clear();
  ASSERT_TRUE(world.RunUntil([&] { return world[1].exit.has_value(); }));
  EXPECT_EQ(world[1].exit->reason, ExitReason::kContradicted);
  EXPECT_EQ(world[1].exit->remedy.action, Remedy::Action::kExportDirectory);
  EXPECT_EQ(world[1].log.contents.entries, kept);
}

// Two learners are cut off and need a snapshot. The leader sends to `first`, and `second` waits in the queue.
class SnapshotQueue : public testing::Test {
 protected:
  void SetUp() override {
    test::Machine& leader = world.Add(1);
    leader.options.single = true;
    leader.options.max_applied_log_to_keep = leader.options.keep_for_peers_bytes = 0;
    leader.options.snapshot_stall = Duration::Seconds(3600);
    world.Start(1);
    for (const std::uint64_t id : {2U, 3U}) {
      test::Machine& learner = world.Add(id);
      learner.options.join = {leader.endpoint};
      learner.options.learner = true;
      world.Start(id);
      ASSERT_TRUE(world.RunUntil([&] { return learner.started.has_value(); }));
    }
    world.network.cut_off = {world[2].endpoint, world[3].endpoint};
    for (int i = 0; i < 100; ++i) world.Put(1, "k", "v");
    world.node(1).TriggerSnapshot();
    ASSERT_TRUE(world.RunUntil([&] { return world.node(1).status().sending_to.has_value(); }));
    first = world.node(1).status().sending_to->value();
    second = 5 - first;
  }

  NodeWorld world;
  std::uint64_t first = 0;
  std::uint64_t second = 0;
};

TEST_F(SnapshotQueue, ADeadMemberDoesNotDelayAnother) {
  world.network.cut_off.erase(world[second].endpoint);
  const auto has_caught_up = [&] {
    return world.node(second).status().last_applied == world.node(1).status().last_applied;
  };
  EXPECT_TRUE(world.RunUntil(has_caught_up, Duration::Seconds(3)));
}

TEST_F(SnapshotQueue, TheNextTransferStartsWhenARemovalCancelsTheRunningOne) {
  world.loop.RunFor(Duration::Seconds(5));
  pb::ForwardRequest leave;
  leave.mutable_leave()->set_node_id(first);
  ASSERT_EQ(world.Ask(1, leave).error(), pb::FORWARD_OK);
  EXPECT_TRUE(world.RunUntil([&] { return world.node(1).status().sending_to == NodeId(second); }));
}

TEST(Successor, IsNotAFollowerThatHasFallenSilentSinceTheLastStepOfRaft) {
  constexpr Duration kCheckInterval = Duration::Millis(1);
  NodeWorld world;
  world.Add(1).options.disk_check_interval = kCheckInterval;
  world[1].options.single = true;
  world.Add(2).options.join = {world[1].endpoint};
  world.Add(3).options.join = {world[1].endpoint};
  test::StartAll(world, {1, 2, 3});
  world.loop.RunFor(Duration::Seconds(3));
  world.network.cut_off = {world[2].endpoint, world[3].endpoint};
  // The second check that finds little space asks for a successor.
  world[1].log.free_bytes = kLowSpace;
  world.loop.RunFor(kCheckInterval);
  world[1].trace.events.clear();
  world.loop.StandStill(world[1].options.raft.election_timeout_min);
  world.loop.RunReady();
  EXPECT_EQ(std::ranges::count(world[1].trace.events, TraceKind::kHandOver, &TraceEvent::kind), 0);
}

}  // namespace
}  // namespace metasrv::node
