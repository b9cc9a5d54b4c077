// Tests that the removal of a node lasts until the operator undoes it (docs/decisions/0053).
#include <gtest/gtest.h>

#include "node/startup/wire.h"
#include "tests/support/node_world.h"

namespace metasrv::node {
namespace {

class Removal : public testing::Test {
 protected:
  Removal() { world_.GrowTo(3); }

  pb::ForwardReply Remove(std::uint64_t id) {
    pb::ForwardRequest request;
    request.set_hops(1);
    request.mutable_leave()->set_node_id(id);
    return world_.Ask(1, request);
  }

  bool IsListed(std::uint64_t id) {
    const NodeStatus leader = world_.node(world_.AwaitLeader()).status();
    return leader.raft.membership.Contains(NodeId(id)) || leader.nodes.contains(NodeId(id));
  }

  // Starts node `id`. Returns the error of the start, or an empty string if it succeeded.
  std::string StartAndWait(std::uint64_t id) {
    world_.Start(id);
    EXPECT_TRUE(world_.RunUntil([&] { return world_[id].started.has_value(); }));
    const auto started = world_[id].started.value_or(std::unexpected("the start does not end"));
    return started ? "" : started.error();
  }

  // Node 4 becomes a learner that never catches up, because its disk completes no write.
  void BeginEndlessJoin() {
    world_.Add(4).options.join = {world_[2].endpoint};
    world_[4].log.on_write = [this](const io::LogBatch& batch) { world_[4].log.hold |= !batch.append.empty(); };
    world_.Start(4);
    ASSERT_TRUE(world_.RunUntil([&] { return world_.node(1).raft().membership().Contains(NodeId(4)); }));
  }

  void ReleaseDisk() {
    world_[4].log.on_write = [](const io::LogBatch&) {};
    world_[4].log.hold = false;
    world_[4].log.Release();
  }

  // The node is cut off during its removal, so it asks for its fencing token only afterwards.
  void ExpectRemovalDuringStartToLast(std::uint64_t id) {
    world_.network.cut_off = {world_[id].endpoint};
    world_.network.refuses_calls.clear();
    ASSERT_EQ(Remove(id).error(), pb::FORWARD_OK);
    ASSERT_FALSE(world_[id].started.has_value());
    world_.network.cut_off.clear();
    EXPECT_FALSE(world_.RunUntil([&] { return IsListed(id); }, Duration::Seconds(60)));
    EXPECT_TRUE(world_.node(id).status().waiting.contains("was removed from its cluster"));
  }

  test::NodeWorld world_;
};

TEST_F(Removal, EndsAJoinAtOnceAndTheJoinerKeepsRunningOutside) {
  BeginEndlessJoin();
  const Instant begin = world_.loop.Now();
  ASSERT_EQ(Remove(4).error(), pb::FORWARD_OK);
  EXPECT_LT(world_.loop.Now() - begin, Duration::Seconds(1));
  ReleaseDisk();
  EXPECT_FALSE(world_.RunUntil([&] { return IsListed(4) || world_[4].started.has_value(); }, Duration::Seconds(300)));
  EXPECT_TRUE(world_.node(4).status().waiting.contains("node 4 was removed from its cluster"));
}

TEST_F(Removal, LastsForAStartingNodeWhoseProbeTheLeaderHadAnswered) {
  world_.Crash(3);
  world_.Start(3);
  world_.loop.RunFor(Duration::Millis(3));
  ExpectRemovalDuringStartToLast(3);
}

TEST_F(Removal, LastsForAStartingNodeThatWasReceivingASnapshot) {
  for (const std::uint64_t id : {1, 2, 3}) {
    world_.Crash(id);
    world_[id].options.snapshot_logs_since_last = 20;
    world_[id].options.max_applied_log_to_keep = 2;
    world_[id].options.snapshot_chunk_bytes = 20;
  }
  for (const std::uint64_t id : {1, 2}) world_.Start(id);
  const std::uint64_t leader = world_.AwaitLeader();
  for (int i = 0; i < 60; ++i) world_.Put(leader, "key" + std::to_string(i), "value");
  world_.network.refuses_calls = {world_[1].endpoint, world_[2].endpoint};
  world_.Start(3);
  ASSERT_TRUE(world_.RunUntil([&] { return world_.node(3).status().transfers.received_bytes > 0; }));
  ExpectRemovalDuringStartToLast(3);
}

TEST_F(Removal, FencesOffADelayedJoinAlsoAtALeaderThatHasRestarted) {
  const pb::ForwardRequest delayed = EncodeJoin({.node = NodeId(3),
                                                 .address = world_[3].endpoint,
                                                 .directory = world_.node(3).raft().incarnation(),
                                                 .last_removal = LogIndex()},
                                                {});
  ASSERT_EQ(Remove(3).error(), pb::FORWARD_OK);
  for (const std::uint64_t id : {1, 2}) world_.Crash(id);
  for (const std::uint64_t id : {1, 2}) world_.Start(id);
  EXPECT_EQ(world_.Ask(world_.AwaitLeader(), delayed).error(), pb::FORWARD_NOT_A_MEMBER);
  EXPECT_FALSE(IsListed(3));
}

TEST_F(Removal, KeepsANodeWithBootstrapIfEmptyOutUntilItsDirectoryIsEmptied) {
  // In the first round the node is down and misses its removal. In the second round it has stored the removal.
  for (const bool is_down : {true, false}) {
    if (is_down) world_.Crash(3);
    ASSERT_EQ(Remove(3).error(), pb::FORWARD_OK);
    world_.loop.RunFor(Duration::Seconds(20));
    if (!is_down) world_.Crash(3);
    world_[3].options.bootstrap_if_empty = true;
    const std::string error = StartAndWait(3);
    EXPECT_TRUE(error.contains("was removed from its cluster") && error.contains("df_meta")) << error;
    EXPECT_FALSE(IsListed(3));
    world_.Crash(3);
    test::Machine& emptied = world_.Add(3);
    emptied.seed = is_down ? 1003 : 2003;
    emptied.options.join = {world_[1].endpoint};
    emptied.options.bootstrap_if_empty = true;
    EXPECT_EQ(StartAndWait(3), "");
  }
}

TEST_F(Removal, KeepsANodeWithBootstrapIfEmptyOutThatTheLeaderHasNeverReached) {
  world_.Add(4).options.join = {world_[1].endpoint};
  world_[4].options.bootstrap_if_empty = true;
  world_.Start(4);
  ASSERT_TRUE(world_.RunUntil([&] { return world_[4].trace.Has("try to join"); }));
  world_.Crash(4);
  ASSERT_EQ(Remove(4).error(), pb::FORWARD_OK);
  world_.loop.RunFor(Duration::Seconds(20));
  ASSERT_FALSE(world_[4].log.contents.hard_state);
  EXPECT_TRUE(StartAndWait(4).contains("was removed from its cluster"));
  EXPECT_FALSE(IsListed(4));
}

TEST_F(Removal, IsUndoneByAStartWithAPlainJoinAndTheLeaderWarns) {
  ASSERT_EQ(Remove(3).error(), pb::FORWARD_OK);
  world_.Crash(3);
  EXPECT_FALSE(world_[1].trace.Has("node 3 was removed at entry"));
  EXPECT_EQ(StartAndWait(3), "");
  EXPECT_TRUE(world_.RunUntil([&] { return world_.node(1).raft().membership().IsVoter(NodeId(3)); }));
  EXPECT_TRUE(world_[1].trace.Has("node 3 was removed at entry"));
  // The rejoin must clear the removal record. Otherwise that record would apply again after a fork has deleted the
  // records of the nodes that it leaves behind.
  EXPECT_EQ(world_.Ask(1, EncodeJoin({.node = NodeId(3), .asks_last_removal = true}, {})).last_removal(), 0U);
}

TEST_F(Removal, IsRecordedOnceForEachOfTheLast256Nodes) {
  for (std::uint64_t id = 100; id <= 356; ++id) {
    for (int repetition = 0; repetition < 2; ++repetition) ASSERT_EQ(Remove(id).error(), pb::FORWARD_OK);
  }
  const auto last_removal = [this](std::uint64_t id) {
    return world_.Ask(2, EncodeJoin({.node = NodeId(id), .asks_last_removal = true}, {})).last_removal();
  };
  EXPECT_EQ(last_removal(100), 0U);
  EXPECT_NE(last_removal(101), 0U);
  EXPECT_EQ(last_removal(356), world_.node(1).raft().log().last()->index.value());
}

TEST_F(Removal, ReportsWhetherTheNodeWasAMember) {
  EXPECT_TRUE(Remove(33).was_no_member());
  EXPECT_FALSE(Remove(3).was_no_member());
  EXPECT_TRUE(Remove(3).was_no_member());
}

}  // namespace
}  // namespace metasrv::node
