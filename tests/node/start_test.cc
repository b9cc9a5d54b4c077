// Tests starts under real conditions: `single` and `join` stay in the configuration forever, and any member may be
// down.
#include <gtest/gtest.h>

#include "node/startup/wire.h"
#include "tests/support/node_world.h"

namespace metasrv::node {
namespace {

using test::Machine;
using test::NodeWorld;

bool Started(NodeWorld& world, std::uint64_t id) {
  Machine& machine = world[id];
  return world.RunUntil([&] { return machine.started.has_value(); }) && machine.started->has_value();
}

TEST(Restart, AfterAPowerCutNeedsAMajorityAndNotTheNodeThatJoinNames) {
  for (const bool state_is_flushed : {true, false}) {
    NodeWorld world;
    world.GrowTo(3);
    ASSERT_TRUE(world.Put(1, "k", "v").ok());
    world.loop.RunFor(Duration::Seconds(1));
    for (std::uint64_t id = 1; id <= 3; ++id) world.Crash(id);
    for (const std::uint64_t id : {2, 3}) {
      if (!state_is_flushed) world[id].state = sm::MemStore();
      world.Start(id);
    }
    for (const std::uint64_t id : {2, 3}) EXPECT_TRUE(Started(world, id)) << id;
    EXPECT_EQ(world.Get(3, "k"), "v");
  }
}

TEST(Restart, WritesNothingWhenTheNodeIsWhereItWas) {
  NodeWorld world;
  world.GrowTo(3);
  const std::uint64_t leader = world.AwaitLeader();
  const std::uint64_t other = leader == 3 ? 2 : 3;
  const auto before = world.node(leader).status().raft.last;
  world.Crash(other);
  world.Start(other);
  ASSERT_TRUE(Started(world, other));
  EXPECT_EQ(world.node(leader).status().raft.last, before);
  EXPECT_EQ(world[other].lines.back(), "    Register-node: Ok");
}

TEST(Restart, ShowsWhatWasCommittedEvenWithoutALeader) {
  NodeWorld world;
  world.GrowTo(3);
  ASSERT_TRUE(world.Put(1, "k", "v").ok());
  world.loop.RunFor(Duration::Seconds(5));
  const std::uint64_t last_seq = world.node(2).status().last_seq;
  for (std::uint64_t id = 1; id <= 3; ++id) world.Crash(id);
  world.Start(2);
  world.loop.RunFor(Duration::Millis(1));
  EXPECT_FALSE(world.node(2).leader());
  EXPECT_EQ(world.node(2).status().last_seq, last_seq);
  EXPECT_EQ(world.node(2).status().nodes.size(), 3U);
}

TEST(Restart, PublishesAClientAddressThatHasChanged) {
  NodeWorld world;
  world.GrowTo(2);
  world.Crash(2);
  world[2].options.grpc_advertise = "host-2:9292";
  world.Start(2);
  ASSERT_TRUE(Started(world, 2));
  EXPECT_EQ(world.node(1).status().nodes.at(NodeId(2)).grpc_api_advertise_address(), "host-2:9292");
}

TEST(Restart, OfALearnerAsAVoterAsksItsLeaderWhenJoinIsOutOfDate) {
  NodeWorld world;
  world.GrowTo(1);
  Machine& learner = world.Add(2);
  learner.options.join = {world[1].endpoint};
  learner.options.learner = true;
  world.Start(2);
  ASSERT_TRUE(Started(world, 2));
  world.Crash(2);
  learner.options.learner = false;
  learner.options.join = {{"gone", 1}};
  world.Start(2);
  EXPECT_TRUE(Started(world, 2));
  EXPECT_TRUE(world.RunUntil([&] { return world.node(1).raft().membership().IsVoter(NodeId(2)); }));
}

// The first node needs the second for its quorum, so neither can register before the snapshot is installed.
TEST(Restart, OutlastsItsTimeoutAtBothEndsOfASnapshotTransfer) {
  NodeWorld world;
  world.GrowTo(3);
  world.Crash(2);
  for (int i = 0; i < 50; ++i) ASSERT_TRUE(world.Put(1, std::to_string(i), std::string(900, 'x')).ok());
  world.Crash(1);
  NodeOptions& first = world[1].options;
  first.max_applied_log_to_keep = 0;
  first.snapshot_chunk_bytes = first.snapshot_rate_bytes = 1000;
  world.Start(1);
  ASSERT_TRUE(Started(world, 1));
  world.node(1).TriggerSnapshot();
  ASSERT_TRUE(world.RunUntil([&] { return world.node(1).status().raft.purged.has_value(); }));
  for (const std::uint64_t id : {1, 3}) world.Crash(id);
  const Instant begun = world.loop.Now();
  for (const std::uint64_t id : {1, 2}) {
    world[id].options.wait_leader_timeout = Duration::Seconds(10);
    world.Start(id);
  }
  for (const std::uint64_t id : {1, 2}) EXPECT_TRUE(Started(world, id)) << id;
  EXPECT_GT(world.loop.Now() - begun, Duration::Seconds(35));
}

TEST(Join, ThatFailsBlamesALeaderThatAdvertisesLocalhost) {
  NodeWorld world;
  world.Add(1).options.raft_advertise = {"localhost", 28003};
  world[1].options.single = true;
  world.Start(1);
  ASSERT_TRUE(Started(world, 1));
  world.Add(2).options.join = {world[1].endpoint};
  world[2].options.wait_leader_timeout = Duration::Seconds(20);
  world.Start(2);
  ASSERT_TRUE(world.RunUntil([&] { return world[2].started.has_value(); }));
  ASSERT_FALSE(world[2].started->has_value());
  const std::string why = world[2].started->error();
  EXPECT_TRUE(why.contains("set `raft_advertise_host` of the leader")) << why;
}

TEST(Join, RetriesUntilItsNameResolves) {
  NodeWorld world;
  world.GrowTo(1);
  world.Add(2).options.join = {{"seed", 28003}};
  world.Start(2);
  world.loop.RunFor(Duration::Seconds(100));
  EXPECT_TRUE(world.node(2).status().waiting.contains("no answer from seed:28003"));
  world.network.aliases[{"seed", 28003}] = world[1].endpoint;
  EXPECT_TRUE(Started(world, 2));
}

TEST(Join, RetriesUntilTheLeaderCanResolveTheNewNodesName) {
  NodeWorld world;
  world.GrowTo(1);
  world.Add(2).options.join = {world[1].endpoint};
  world[2].options.raft_advertise = {"pod-2", 28003};
  world.Start(2);
  world.loop.RunFor(Duration::Seconds(40));
  EXPECT_TRUE(world.Put(1, "k", "v").ok());
  world.network.aliases[{"pod-2", 28003}] = world[2].endpoint;
  EXPECT_TRUE(Started(world, 2));
}

TEST(Join, RetriesWhileItsNameLeadsToTheNodeItself) {
  NodeWorld world;
  world.GrowTo(1);
  world.Add(2).options.join = {{"service", 28003}};
  world.network.aliases[{"service", 28003}] = world[2].endpoint;
  world.Start(2);
  world.loop.RunFor(Duration::Seconds(100));
  EXPECT_TRUE(world.network.reconnected.contains({"service", 28003}));
  world.network.aliases[{"service", 28003}] = world[1].endpoint;
  EXPECT_TRUE(Started(world, 2));
}

TEST(Join, ThroughANameThatNeverResolvesEndsAtTheTimeout) {
  NodeWorld world;
  world.Add(2).options.join = {{"seed", 28003}};
  world.Start(2);
  ASSERT_TRUE(world.RunUntil([&] { return world[2].exit.has_value(); }, Duration::Seconds(181)));
  EXPECT_EQ(world[2].exit->reason, ExitReason::kJoinFailed);
}

TEST(Join, OutlastsItsTimeoutWhileTheSnapshotArrives) {
  NodeWorld world;
  NodeOptions& first = world.Add(1).options;
  first.single = true;
  first.max_applied_log_to_keep = 0;
  first.snapshot_chunk_bytes = first.snapshot_rate_bytes = 1000;
  world.Start(1);
  ASSERT_TRUE(Started(world, 1));
  for (int i = 0; i < 50; ++i) ASSERT_TRUE(world.Put(1, std::to_string(i), std::string(900, 'x')).ok());
  world.node(1).TriggerSnapshot();
  world.Add(2).options.join = {world[1].endpoint};
  world[2].options.wait_leader_timeout = Duration::Seconds(5);
  const Instant begun = world.loop.Now();
  world.Start(2);
  EXPECT_TRUE(Started(world, 2));
  EXPECT_GT(world.loop.Now() - begun, Duration::Seconds(35));
}

pb::ForwardRequest Leave(std::uint64_t id) {
  pb::ForwardRequest request;
  request.set_hops(1);
  request.mutable_leave()->set_node_id(id);
  return request;
}

TEST(Learner, WhosePromotionRequestArrivesAfterItsRemovalStaysOutside) {
  NodeWorld world;
  world.GrowTo(1);
  world.Add(2).options.join = {world[1].endpoint};
  world[2].options.learner = true;
  world.Start(2);
  ASSERT_TRUE(Started(world, 2));
  const pb::ForwardRequest claim = EncodeJoin({.node = NodeId(2),
                                               .address = world[2].endpoint,
                                               .directory = world.node(2).raft().incarnation(),
                                               .must_be_listed = true},
                                              {});
  ASSERT_EQ(world.Ask(1, Leave(2)).error(), pb::FORWARD_OK);
  EXPECT_EQ(world.Ask(1, claim).error(), pb::FORWARD_NOT_A_MEMBER);
  EXPECT_FALSE(world.node(1).raft().membership().Contains(NodeId(2)));
}

// Removes node 3 from a cluster of three, and restarts it without `join` after `downtime`. Returns the error of that
// start.
std::string WhyARemovedNodeDoesNotStart(NodeWorld& world, Duration downtime) {
  world.GrowTo(3);
  world.Crash(3);
  EXPECT_EQ(world.Ask(1, Leave(3)).error(), pb::FORWARD_OK);
  world.loop.RunFor(downtime);
  world[3].options.join.clear();
  world.Start(3);
  EXPECT_TRUE(world.RunUntil([&] { return world[3].started.has_value(); }, Duration::Seconds(200)));
  const auto& started = world[3].started;
  return !started || started->has_value() ? "it started" : started->error();
}

TEST(RestartAfterALeave, FailsWithTheRemedyAndLeavesTheNodeTableAlone) {
  NodeWorld world;
  const std::string why = WhyARemovedNodeDoesNotStart(world, Duration());
  EXPECT_TRUE(why.contains("node 3 was removed from its cluster")) << why;
  EXPECT_FALSE(world.node(1).status().nodes.contains(NodeId(3)));
  world.Crash(3);
  world[3].options.join = {world[1].endpoint};
  world.Start(3);
  EXPECT_TRUE(Started(world, 3));
  EXPECT_TRUE(world.node(1).status().raft.membership.IsVoter(NodeId(3)));
}

TEST(RestartAfterALeave, FailsWithinSecondsWhenNoMemberContactsTheNodeAnyMore) {
  NodeWorld world;
  ASSERT_TRUE(WhyARemovedNodeDoesNotStart(world, Duration()).contains("was removed"));
  world.Crash(3);
  world.loop.RunFor(Duration::Seconds(20));
  world.Start(3);
  ASSERT_TRUE(world.RunUntil([&] { return world[3].started.has_value(); }, Duration::Seconds(10)));
  ASSERT_FALSE(world[3].started->has_value());
  const std::string why = world[3].started->error();
  EXPECT_TRUE(why.contains("node 3 was removed from its cluster")) << why;
}

TEST(RestartAfterALeave, LearnsOfTheRemovalByAProbeWhenTheLeaderNoLongerReportsIt) {
  NodeWorld world;
  const std::string why = WhyARemovedNodeDoesNotStart(world, Duration::Seconds(20));
  EXPECT_TRUE(why.contains("node 3 was removed from its cluster")) << why;
  EXPECT_FALSE(world.node(1).status().nodes.contains(NodeId(3)));
}

TEST(StartWithOldData, WaitsAndSaysWhyWhenTheOthersAreAnotherClusterByNow) {
  NodeWorld world;
  world.GrowTo(3);
  for (std::uint64_t id = 1; id <= 3; ++id) world.Crash(id);
  Machine& first_node = world.Add(1);
  first_node.seed = 1001;
  first_node.options.single = true;
  world.Start(1);
  ASSERT_TRUE(Started(world, 1));
  world.Crash(1);
  first_node.log.contents.record->bootstrapped = {};  // as after a restore, so node 1 does not discard its cluster
  world.Start(1);
  ASSERT_TRUE(Started(world, 1));
  pb::ForwardRequest request;
  request.mutable_join()->set_node_id(3);
  request.mutable_join()->set_host(world[3].endpoint.host);
  request.mutable_join()->set_port(world[3].endpoint.port);
  world.node(1).Forward(request, [](const pb::ForwardReply&) {});
  world.Start(3);
  const auto says_why = [&] {
    return world[3].trace.Has("node 3 belongs to another cluster than the node at host-1:28003");
  };
  EXPECT_TRUE(world.RunUntil(says_why, Duration::Seconds(10)));
  EXPECT_FALSE(world[3].started);
  EXPECT_EQ(world.node(1).status().foreign_leader, std::nullopt) << "node 3 leads nobody";
}

TEST(StartWithoutAQuorum, NamesTheVotersThatDoNotAnswerAndTheRemedies) {
  NodeWorld world;
  world.GrowTo(3);
  for (std::uint64_t id = 1; id <= 3; ++id) world.Crash(id);
  world.Start(3);
  ASSERT_TRUE(world.RunUntil([&] { return world[3].started.has_value(); }, Duration::Seconds(200)));
  ASSERT_FALSE(world[3].started->has_value());
  const std::string why = world[3].started->error();
  EXPECT_TRUE(why.contains("these do not answer: 1 at host-1:28003, 2 at host-2:28003")) << why;
  EXPECT_TRUE(why.contains("--initial-cluster")) << why;
}

}  // namespace
}  // namespace metasrv::node
