// Tests data directories that start at a new address: moved nodes, and copies that run beside their originals
// (docs/decisions/0035).
#include <gtest/gtest.h>

#include "consensus/core.h"
#include "tests/node/copies.h"
#include "tests/support/sweep_stride.h"

namespace metasrv::node {
namespace {

using test::kCopyOffset;
using test::Machine;
using test::NodeWorld;

class ClusterOf : public ::testing::TestWithParam<std::uint64_t> {
 protected:
  NodeWorld world;
  const std::uint64_t size = GetParam();
};
INSTANTIATE_TEST_SUITE_P(Voters, ClusterOf, ::testing::Values(1, 2, 3));

TEST_P(ClusterOf, CountsAVoterThatMovedAndAsksTheOperatorOnlyInAPair) {
  GrowWithData(world, size);
  CopyOf(world, size);
  world.Crash(size);
  const std::uint64_t moved = size + kCopyOffset;
  world.Start(moved);
  if (size == 2) {
    world.loop.RunFor(Duration::Seconds(400));
    EXPECT_FALSE(world[moved].started);
    EXPECT_TRUE(world.node(moved).status().waiting.contains("databend-metactl confirm-move"));
    std::string refusal;
    world.node(moved).ForceSingleVoter([&refusal](const auto& forced) { refusal = forced ? "" : forced.error(); });
    EXPECT_TRUE(refusal.contains("is not a voter yet")) << refusal;
    ASSERT_TRUE(Confirm(world, moved));
    EXPECT_TRUE(world[moved].trace.Has("AUDIT: confirm-move"));
  }
  ASSERT_TRUE(Started(world, moved));
  EXPECT_FALSE(Confirm(world, moved));
  EXPECT_EQ(world.Get(moved, "k"), "v");
  EXPECT_TRUE(world.Put(moved, "k", "w").ok());
  const NodeStatus status = world.node(moved).status();
  EXPECT_EQ(status.nodes.at(NodeId(size)).addr(), "host-" + std::to_string(moved));
  EXPECT_EQ(status.raft.membership.Voters().size(), size);
  EXPECT_TRUE(world.node(moved).raft().core().CountsDisk(NodeId(size), world.node(moved).raft().core().incarnation()));
}

TEST_P(ClusterOf, NeverNoticesACopyOfAMember) {
  GrowWithData(world, size);
  for (std::uint64_t id = 1; id <= size; ++id) {
    const NodeStatus before = world.node(id).status();
    CopyOf(world, id);
    const std::string why = StartCopy(world, id);
    EXPECT_TRUE(why.contains("has a copy of its data directory")) << why;
    EXPECT_TRUE(why.contains("restore --initial-cluster")) << why;
    world.Crash(id + kCopyOffset);
    const NodeStatus after = world.node(id).status();
    EXPECT_EQ(after.raft.hard_state, before.raft.hard_state);
    EXPECT_EQ(after.raft.last, before.raft.last);
    EXPECT_EQ(after.nodes.at(NodeId(id)).addr(), "host-" + std::to_string(id));
  }
}

TEST_P(ClusterOf, NeverNoticesCopiesOfAllItsMembers) {
  GrowWithData(world, size);
  const LogId before = *world.node(1).status().raft.last;
  for (std::uint64_t id = 1; id <= size; ++id) {
    CopyOf(world, id);
    for (std::uint64_t other = 1; other <= size; ++other) {
      if (other != id)
        world[id + kCopyOffset].options.join.push_back({"host-" + std::to_string(other + kCopyOffset), 28003});
    }
  }
  for (std::uint64_t id = 1; id <= size; ++id) world.Start(id + kCopyOffset);
  for (std::uint64_t id = 1; id <= size; ++id) {
    Machine& copy = world[id + kCopyOffset];
    ASSERT_TRUE(world.RunUntil([&] { return copy.started.has_value(); })) << id;
    ASSERT_FALSE(copy.started->has_value()) << id;
    EXPECT_TRUE(copy.started->error().contains("has a copy of its data directory")) << copy.started->error();
  }
  EXPECT_EQ(*world.node(1).status().raft.last, before);
}

TEST(CopyOfAVoter, ThatWasAdmittedWhileTheOriginalWasDownStaysTheMember) {
  NodeWorld world;
  GrowWithData(world, 3);
  CopyOf(world, 3);
  world.Crash(3);
  ASSERT_EQ(StartCopy(world, 3), "");
  world.Start(3);
  ASSERT_TRUE(world.RunUntil([&] { return world[3].started.has_value(); }));
  ASSERT_FALSE(world[3].started->has_value());
  const std::string why = world[3].started->error();
  EXPECT_TRUE(why.contains("node 3 runs at host-13:28003")) << why;
  EXPECT_TRUE(world.Put(13, "k", "w").ok());
}

// A cloned machine has the host name of its original. It probes its own address, and finds the original there.
TEST(CopyOfAMember, ThatAdvertisesTheAddressOfTheOriginalFailsToStart) {
  NodeWorld world;
  GrowWithData(world, 2);
  const LogId before = *world.node(1).status().raft.last;
  CopyOf(world, 2).options.raft_advertise = world[2].options.raft_advertise;
  const std::string why = StartCopy(world, 2);
  EXPECT_TRUE(why.contains("another process runs as node 2 at host-2:28003")) << why;
  EXPECT_EQ(*world.node(1).status().raft.last, before);
  EXPECT_TRUE(world.Put(2, "k", "w").ok());
}

// The leader removes the old directory id and then adds the new one. The power may fail between any two steps of this
// replacement.
TEST(MovedVoter, WithoutJoinInItsFileVotesAgainWheneverThePowerFails) {
  for (int millis = 0; millis < 40; millis += test::SweepStride()) {
    NodeWorld world;
    GrowWithData(world, 3);
    CopyOf(world, 3);
    world.Crash(3);
    world.Start(13);
    ASSERT_TRUE(world.RunUntil([&] { return world.node(1).status().raft.membership.IsJoint(); }));
    world.loop.RunFor(Duration::Millis(millis));
    for (const std::uint64_t id : {1, 2, 13}) world.Crash(id);
    for (const std::uint64_t id : {1, 2, 13}) world.Start(id);
    ASSERT_TRUE(world.RunUntil([&] { return world[13].started.has_value(); })) << millis;
    EXPECT_TRUE(world[13].started->has_value()) << millis << ": " << world[13].started->error();
    const auto is_known = [&] {
      const NodeStatus status = world.node(1).status();
      return status.raft.membership.Voters().size() == 3 && status.nodes.at(NodeId(3)).addr() == "host-13";
    };
    EXPECT_TRUE(world.RunUntil(is_known, Duration::Seconds(1))) << millis;
  }
}

// The other voters crash after they have removed the old directory id. So the moved node's request gets no reply, and
// the cluster has no leader for a while.
TEST(MovedVoter, WhoseReplacementWasInterruptedIsAdmittedAgain) {
  NodeWorld world;
  GrowWithData(world, 3);
  CopyOf(world, 3);
  world.Crash(3);
  world.Start(13);
  const auto is_out = [&](std::uint64_t id) { return !world.node(id).status().raft.membership.Contains(NodeId(3)); };
  ASSERT_TRUE(world.RunUntil([&] { return is_out(1) && is_out(2); }));
  for (const std::uint64_t id : {1, 2}) world.Crash(id);
  world.loop.RunFor(Duration::Seconds(5));
  for (const std::uint64_t id : {1, 2}) world.Start(id);
  ASSERT_TRUE(world.RunUntil([&] { return world[13].started.has_value(); }));
  EXPECT_TRUE(world[13].started->has_value()) << world[13].started->error();
  EXPECT_TRUE(world.node(1).status().raft.membership.IsVoter(NodeId(3)));
  EXPECT_TRUE(world.Put(13, "k", "w").ok());
}

TEST(MovedNode, ThatLeftStaysOutside) {
  NodeWorld world;
  GrowWithData(world, 3);
  pb::ForwardRequest leave;
  leave.set_hops(1);
  leave.mutable_leave()->set_node_id(3);
  ASSERT_EQ(world.Ask(1, leave).error(), pb::FORWARD_OK);
  CopyOf(world, 3);
  world.Crash(3);
  EXPECT_NE(StartCopy(world, 3), "");
  EXPECT_FALSE(world.node(1).status().raft.membership.Contains(NodeId(3)));
  EXPECT_FALSE(world.node(1).status().nodes.contains(NodeId(3)));
}

TEST(MovedMajority, ServesAgainWhenItsMembersNameEachOther) {
  NodeWorld world;
  GrowWithData(world, 3);
  for (std::uint64_t id = 1; id <= 3; ++id) CopyOf(world, id).options.join = {{"host-11", 28003}, {"host-12", 28003}};
  for (std::uint64_t id = 1; id <= 3; ++id) world.Crash(id);
  for (std::uint64_t id = 1; id <= 3; ++id) world.Start(id + kCopyOffset);
  for (std::uint64_t id = 1; id <= 3; ++id) {
    Machine& moved = world[id + kCopyOffset];
    ASSERT_TRUE(world.RunUntil([&] { return moved.started.has_value(); })) << id;
    EXPECT_TRUE(moved.started->has_value()) << moved.started->error();
  }
  EXPECT_EQ(world.Get(13, "k"), "v");
}

TEST(MovedMajority, ContinuesUnderANewIdAndAdmitsALateMovedVoter) {
  NodeWorld world;
  GrowWithData(world, 3);
  const ClusterId parent = world.node(1).cluster();
  StopAndCopy(world, 3);
  StartAll(world, {11, 12});
  EXPECT_NE(world.node(11).cluster(), parent);
  EXPECT_EQ(world.node(11).status().nodes.size(), 2U) << "clients are not sent to the parent";
  EXPECT_TRUE(world[11].trace.Has("continue as a new cluster"));
  ASSERT_TRUE(world.Put(12, "after", "1").ok());
  StartAll(world, {13});
  world.Crash(11);
  world.loop.RunFor(Duration::Seconds(5));
  EXPECT_EQ(world.Get(13, "k"), "v");
  EXPECT_EQ(world.Get(13, "after"), "1");
}

TEST(MovedMajority, KeepsNoFormerAddressOfANodeWhoseRemovalItHasNotAppliedYet) {
  NodeWorld world;
  GrowWithData(world, 3);
  world.Crash(3);
  for (const std::uint64_t id : {1, 2}) CopyOf(world, id).options.join = {{"host-11", 28003}, {"host-12", 28003}};
  pb::ForwardRequest leave;
  leave.set_hops(1);
  leave.mutable_leave()->set_node_id(3);
  ASSERT_EQ(world.Ask(1, leave).error(), pb::FORWARD_OK);
  for (const std::uint64_t id : {1, 2}) {
    world.Crash(id);
    world[id + kCopyOffset].log.contents = world[id].log.contents;
    world[id + kCopyOffset].log.contents.committed.reset();
  }
  StartAll(world, {11, 12});
  const auto fork = world.node(11).status().raft.membership.identity.fork;
  ASSERT_TRUE(fork.has_value());
  EXPECT_EQ(std::ranges::count(fork->former, NodeId(3), &FormerAddress::node), 0);
}

TEST(MovedMajority, DeletesANodeRecordOfTheParentEvenIfItsFirstDeletionIsLost) {
  NodeWorld world;
  GrowWithData(world, 3);
  const meta::Node original = world.node(1).nodes().at(NodeId(3));
  world.Crash(3);
  test::StopAndCopy(world, 2);
  StartAll(world, {11, 12});
  pb::Command undo_removal;
  undo_removal.mutable_add_node()->set_node_id(3);
  *undo_removal.mutable_add_node()->mutable_node() = original;
  world.node(11).Write(std::move(undo_removal), [](const Outcome&) {});
  const auto has_record = [&] { return world.node(11).nodes().contains(NodeId(3)); };
  ASSERT_TRUE(world.RunUntil(has_record));
  EXPECT_TRUE(world.RunUntil(std::not_fn(has_record)));
}

TEST(MovedMajority, DropsTheFormerAddressOfAVoterThatItRemoves) {
  NodeWorld world;
  GrowWithData(world, 3);
  StopAndCopy(world, 3);
  StartAll(world, {11, 12});
  const auto former_addresses_of_2 = [&] {
    const Fork fork = world.node(11).status().raft.membership.identity.fork.value();
    return std::ranges::count(fork.former, NodeId(2), &FormerAddress::node);
  };
  ASSERT_TRUE(world.node(11).status().raft.role == RoleName::kLeader);
  ASSERT_EQ(former_addresses_of_2(), 1);
  pb::ForwardRequest leave;
  leave.set_hops(1);
  leave.mutable_leave()->set_node_id(2);
  ASSERT_EQ(world.Ask(11, leave).error(), pb::FORWARD_OK);
  EXPECT_EQ(former_addresses_of_2(), 0);
}

TEST(MovedMajority, KeepsAWriteThatOnlyOneOfItsDirectoriesHas) {
  NodeWorld world;
  GrowWithData(world, 3);
  world.network.cut_off = {world[2].endpoint};
  ASSERT_TRUE(world.Put(1, "last", "1").ok());
  StopAndCopy(world, 3);
  world[13].options.join = {world[12].endpoint};
  StartAll(world, {12, 13});
  EXPECT_EQ(world.Get(12, "last"), "1");
}

TEST(MovedMajority, FormsOneClusterWheneverThePowerFails) {
  for (int millis = 0; millis < 700; millis += 3 * test::SweepStride()) {
    NodeWorld world;
    GrowWithData(world, 3);
    StopAndCopy(world, 3);
    for (const std::uint64_t id : {11, 12, 13}) world.Start(id);
    world.loop.RunFor(Duration::Millis(3000 + millis));
    for (const std::uint64_t id : {11, 12, 13}) world.Crash(id);
    StartAll(world, {11, 12, 13});
    ASSERT_TRUE(world.Put(13, "after", "1").ok()) << millis;
    for (const std::uint64_t id : {11, 12, 13}) ASSERT_EQ(world.Get(id, "after") + world.Get(id, "k"), "1v") << millis;
  }
}

TEST(MovedMajority, MovesAgainAndAdmitsAnEmptyNode) {
  NodeWorld world;
  GrowWithData(world, 1);
  StopAndCopy(world, 1);
  StartAll(world, {11});
  world.Crash(11);
  CopyOf(world, 11);
  StartAll(world, {21});
  world.Add(2).options.join = {world[21].endpoint};
  StartAll(world, {2});
  EXPECT_EQ(world.node(2).cluster(), world.node(21).cluster());
  EXPECT_EQ(world.Get(2, "k"), "v");
}

TEST(MovedPair, StaysOneClusterWhenTheForkingNodeMovesBeforeTheOtherVoterLearnsOfTheFork) {
  NodeWorld world;
  GrowWithData(world, 2);
  const ClusterId parent = world.node(1).cluster();
  StopAndCopy(world, 2);
  for (const std::uint64_t id : {11, 12}) world.Start(id);
  ASSERT_TRUE(world.RunUntil([&] { return world.node(11).raft().membership().identity.fork.has_value(); }));
  ASSERT_EQ(world.node(12).cluster(), parent);
  world.Crash(12);
  world.loop.RunFor(Duration::Seconds(1));
  world.Crash(11);
  world[12].options.join = {CopyOf(world, 11).endpoint};
  for (const std::uint64_t id : {21, 12}) world.Start(id);
  world.loop.RunFor(Duration::Seconds(20));
  ASSERT_EQ(world.node(12).cluster(), world.node(21).cluster());
  EXPECT_FALSE(Confirm(world, 12));
  ASSERT_TRUE(Confirm(world, 21));
  ASSERT_TRUE(Started(world, 12));
  EXPECT_EQ(world.Get(12, "k"), "v");
}

// Makes machine 22 a voter of a fork that has moved again before it received the fork's first entry, and starts it with
// the machine `other` in its `join`.
void MoveAgainAfterChoosingAFork(NodeWorld& world, std::uint64_t other) {
  StopAndCopy(world, 3);
  for (const std::uint64_t id : {11, 12}) world.Start(id);
  const ClusterId parent = world.node(12).cluster();
  ASSERT_TRUE(world.RunUntil([&] { return world.node(12).cluster() != parent; }));
  world.Crash(12);
  CopyOf(world, 12).options.join = {world[11].endpoint, world[other].endpoint};
  world.Start(22);
}

TEST(MovedVoter, OfAForkAcceptsTheConfirmationWhileAnUnrelatedClusterAnswers) {
  NodeWorld world;
  GrowWithData(world, 3);
  world.Add(7).options.single = true;
  StartAll(world, {7});
  MoveAgainAfterChoosingAFork(world, 7);
  world.loop.RunFor(Duration::Seconds(20));
  ASSERT_TRUE(Confirm(world, 22));
  ASSERT_TRUE(Started(world, 22));
  EXPECT_EQ(world.Get(22, "k"), "v");
}

TEST(MovedVoter, OfAForkRefusesTheConfirmationWhileTheParentClusterAnswers) {
  NodeWorld world;
  GrowWithData(world, 3);
  MoveAgainAfterChoosingAFork(world, 1);
  StartAll(world, {1, 3});
  world.loop.RunFor(Duration::Seconds(20));
  EXPECT_EQ(world.node(22).status().wait.reason, lifecycle::Wait::Reason::kOtherCluster);
  EXPECT_FALSE(Confirm(world, 22));
}

TEST(MovedMajority, WhoseBestDirectoryCannotLeadAsksTheOperator) {
  NodeWorld world;
  GrowWithData(world, 3);
  StopAndCopy(world, 2);
  world[11].log.has_room = false;
  for (const std::uint64_t id : {11, 12}) world.Start(id);
  ASSERT_TRUE(AwaitsConfirmation(world, 12));
  EXPECT_EQ(world.node(12).cluster(), world.node(3).cluster());
}

TEST(MovedPair, RefillsAMemberThatLosesItsVolumeAfterwards) {
  NodeWorld world;
  GrowWithData(world, 2);
  StopAndCopy(world, 2);
  StartAll(world, {11, 12});
  world.Crash(12);
  world.loop.RunFor(Duration::Seconds(5));
  world.Add(12).options.raft.id = NodeId(2);
  world[12].options.join = {world[11].endpoint};
  StartAll(world, {12});
  EXPECT_EQ(world.Get(12, "k"), "v");
}

TEST(MovedCopy, SendsNoRaftMessageBeforeItAsksALeaderToAdmitIt) {
  NodeWorld world;
  GrowWithData(world, 3);
  StopAndCopy(world, 3);
  world[11].state = sm::MemStore();  // makes the node replay its log and pass checkpoints
  world[11].options.checkpoint_interval = 1;
  std::size_t sent = 0;
  world.network.on_send = [&](const std::string&) { ++sent; };
  world.Start(11);
  world.loop.RunFor(Duration::Seconds(20));
  EXPECT_EQ(sent, 0U);
}

TEST(UnmovedMember, FollowsAMovedMajorityOnlyAfterTheOperatorConfirms) {
  for (const bool keeps_running : {true, false}) {
    NodeWorld world;
    GrowWithData(world, 3);
    StopAndCopy(world, 2);
    if (!keeps_running) world.Crash(3);
    StartAll(world, {11, 12});
    ASSERT_TRUE(world.Put(11, "after", "1").ok());
    if (!keeps_running) world.Start(3);
    world.loop.RunFor(Duration::Seconds(400));
    ASSERT_TRUE(AwaitsConfirmation(world, 3));
    EXPECT_EQ(world.Get(3, "after"), "?");
    ASSERT_TRUE(Confirm(world, 3));
    ASSERT_TRUE(world.RunUntil([&] { return world.node(11).raft().membership().IsVoter(NodeId(3)); }));
    EXPECT_TRUE(Started(world, 3));
    EXPECT_EQ(world.Get(3, "after"), "1");
  }
}

TEST(UnmovedMember, KeepsAwaitingTheConfirmationWhenOneProbeFails) {
  NodeWorld world;
  GrowWithData(world, 3);
  StopAndCopy(world, 2);
  world.Crash(3);
  StartAll(world, {11, 12});
  world[3].options.join = {world[11].endpoint};
  world.Start(3);
  ASSERT_TRUE(AwaitsConfirmation(world, 3));
  world.network.refuses_calls = {world[11].endpoint, world[12].endpoint};
  world.loop.RunFor(Duration::Seconds(1));
  EXPECT_TRUE(Confirm(world, 3));
}

TEST(UnmovedLearner, ThatServesWithoutAnEntryFollowsTheMovedVoter) {
  NodeWorld world;
  GrowWithData(world, 1);
  Machine& learner = world.Add(2);
  learner.options.learner = true;
  learner.options.join = {world[1].endpoint, CopyOf(world, 1).endpoint};
  learner.log.has_room = false;
  StartAll(world, {2});
  ASSERT_FALSE(world.node(2).raft().log().last());
  StopAndCopy(world, 1);
  StartAll(world, {11});
  world[2].log.has_room = true;
  EXPECT_TRUE(world.RunUntil([&] { return world.node(2).cluster() == world.node(11).cluster(); }));
}

TEST(MovedLearner, ThatALaterCopyHasDisplacedStops) {
  NodeWorld world;
  GrowWithData(world, 1);
  Machine& learner = world.Add(2);
  learner.options.learner = true;
  learner.options.join = {world[1].endpoint};
  StartAll(world, {2});
  world.Crash(2);
  for (const std::uint64_t copy : {12, 22}) {
    Machine& machine = CopyOf(world, 2, copy);
    machine.options.learner = true;
    machine.options.join = learner.options.join;
  }
  StartAll(world, {12});
  world.network.cut_off = {world[12].endpoint};
  StartAll(world, {22});
  world.network.cut_off.clear();
  ASSERT_TRUE(world.RunUntil([&] { return world[12].exit.has_value(); })) << world.node(12).status().waiting;
  EXPECT_EQ(world[12].exit->reason, ExitReason::kCopy);
  EXPECT_EQ(world.Get(22, "k"), "v");
}

TEST(ColdClone, AndProductionEachKeepTheirOwnWrites) {
  NodeWorld world;
  GrowWithData(world, 3);
  StopAndCopy(world, 3);
  StartAll(world, {11, 12});
  ASSERT_TRUE(world.Put(11, "test", "1").ok());
  StartAll(world, {1, 2, 3});
  ASSERT_TRUE(world.Put(3, "production", "1").ok());
  EXPECT_TRUE(StartCopy(world, 3).contains("has a copy of its data directory"));
  world.loop.RunFor(Duration::Seconds(30));
  for (const std::uint64_t id : {1, 2, 3, 11, 12}) {
    EXPECT_EQ(world.Get(id, "production"), id < kCopyOffset ? "1" : "") << id;
    EXPECT_EQ(world.Get(id, "test"), id < kCopyOffset ? "" : "1") << id;
  }
}

TEST(ColdClone, CannotPassAWriteOnToProduction) {
  NodeWorld world;
  GrowWithData(world, 3);
  StopAndCopy(world, 3);
  StartAll(world, {11, 12});
  StartAll(world, {1, 2, 3});
  const std::uint64_t follower = world.node(11).raft().leads() ? 12 : 11;
  const std::uint64_t leader = world.node(1).leader()->value();
  world.network.aliases[world[23 - follower].endpoint] = world[leader].endpoint;
  EXPECT_FALSE(world.Put(follower, "test", "1").ok());
  EXPECT_EQ(world.Get(leader, "test"), "");
}

TEST(ColdClone, OfOneVoterNeverCountsHoweverLongItWaits) {
  NodeWorld world;
  GrowWithData(world, 3);
  StopAndCopy(world, 3);
  world.Start(11);
  world.Start(2);
  world.loop.RunFor(Duration::Seconds(170));
  EXPECT_FALSE(world.node(2).leader());
  StartAll(world, {1});
  ASSERT_TRUE(world.RunUntil([&] { return world[11].exit.has_value(); }));
  EXPECT_EQ(world[11].exit->reason, ExitReason::kCopy);
}

TEST(ColdClone, OfBothVotersOfAPairNeverJoinsTheOtherOriginal) {
  NodeWorld world;
  GrowWithData(world, 2);
  StopAndCopy(world, 2);
  for (const std::uint64_t id : {1, 12}) world.Start(id);
  ASSERT_TRUE(AwaitsConfirmation(world, 12));
  EXPECT_FALSE(world.Put(1, "k", "w").ok());
}

TEST(LaterCopy, WithWritesThatTheForkLacksStaysOutsideAndKeepsThem) {
  NodeWorld world;
  GrowWithData(world, 3);
  StopAndCopy(world, 3);
  StartAll(world, {11, 12});
  StartAll(world, {1, 2, 3});
  ASSERT_TRUE(world.Put(3, "production", "1").ok());
  world.loop.RunFor(Duration::Seconds(3));
  for (const std::uint64_t id : {1, 2, 3}) world.Crash(id);
  CopyOf(world, 3).options.join = {world[11].endpoint};
  const auto last = world[13].log.contents.entries.back().id;
  world.Start(13);
  world.loop.RunFor(Duration::Seconds(30));
  EXPECT_TRUE(world.node(13).status().waiting.contains("lacks entries of this directory"));
  EXPECT_FALSE(Confirm(world, 13));
  EXPECT_EQ(world.node(13).raft().log().last(), last);
}

TEST(DirectoryOfAnOlderVersion, KeepsItsIdAtItsOwnAddressAndLosesItAtAnother) {
  NodeWorld world;
  GrowWithData(world, 3);
  const Incarnation id = world.node(3).raft().incarnation();
  world.Crash(3);
  world[3].log.contents.record.reset();
  CopyOf(world, 3);
  StartAll(world, {3});
  EXPECT_EQ(world.node(3).raft().incarnation(), id);
  EXPECT_FALSE(world[3].log.contents.record) << "the release can still open it";
  world.Start(13);
  EXPECT_NE(world[13].log.contents.incarnation, id);
}

TEST(MovedMajority, ThatOnlyChangesToAliasesOfItsAddressesDoesNotWait) {
  NodeWorld world;
  GrowWithData(world, 3);
  for (const std::uint64_t id : {1, 2, 3}) {
    world.Crash(id);
    world[id].options.raft_advertise.host = "alias-" + std::to_string(id);
    world.network.aliases[world[id].options.raft_advertise] = world[id].endpoint;
  }
  const Instant begun = world.loop.Now();
  StartAll(world, {1, 2, 3});
  EXPECT_LT(world.loop.Now() - begun, Duration::Millis(2500));
  EXPECT_EQ(world.Get(3, "k"), "v");
}

// The node's own log still lists it as a learner, so it contacts the leader as a joining node and not as a moved voter.
TEST(MovedVoter, OfAPairThatMissedItsPromotionCountsAgainAtItsOldAddress) {
  NodeWorld world;
  GrowWithData(world, 1);
  world.Add(2).options.join = {world[1].endpoint};
  world.Start(2);
  ASSERT_TRUE(world.RunUntil([&] { return world.node(1).status().raft.membership.IsJoint(); }));
  ASSERT_FALSE(world.node(2).status().raft.membership.IsVoter(NodeId(2)));
  for (const Endpoint& address : {Endpoint{"elsewhere", 28003}, world[2].endpoint}) {
    world.network.cut_off = {world[2].endpoint};
    world.Crash(2);
    world[2].options.raft_advertise = address;
    world.Start(2);
    world.loop.RunFor(Duration::Seconds(1));
  }
  world.network.cut_off.clear();
  ASSERT_TRUE(Started(world, 2)) << world.node(2).status().waiting;
  EXPECT_TRUE(world.Put(2, "k", "w").ok());
  EXPECT_EQ(world.node(1).status().raft.membership.Voters().size(), 2U);
}

TEST(MovedVoter, WhoseOldAddressLeadsToItselfStaysAMember) {
  NodeWorld world;
  GrowWithData(world, 2);
  world.Crash(2);
  world[2].options.raft_advertise = {"alias-2", 28003};
  world.network.aliases[{"alias-2", 28003}] = world[2].endpoint;
  world.Start(2);
  ASSERT_TRUE(world.RunUntil([&] { return world[2].started.has_value(); }));
  EXPECT_TRUE(world[2].started->has_value()) << world[2].started->error();
  EXPECT_EQ(world.node(1).status().nodes.at(NodeId(2)).addr(), "alias-2");
}

// The clone has left node 2 behind, and cannot repair its log.
TEST(MovedVoter, OfAPairAcceptsTheConfirmationWhileAnOlderCloneRuns) {
  constexpr std::uint64_t kFirstClone = 1 + kCopyOffset;
  constexpr std::uint64_t kMoved = 2 + 2 * kCopyOffset;
  NodeWorld world;
  GrowWithData(world, 3);
  StopAndCopy(world, 3);
  StartAll(world, {kFirstClone, 3 + kCopyOffset});
  StartAll(world, {1, 2});
  pb::ForwardRequest leave;
  leave.set_hops(1);
  leave.mutable_leave()->set_node_id(3);
  ASSERT_EQ(world.Ask(1, leave).error(), pb::FORWARD_OK);
  ASSERT_TRUE(world.Put(1, "k", "only in the original").ok());
  world.loop.RunFor(Duration::Seconds(3));
  world.Crash(2);
  CopyOf(world, 2, kMoved).options.join = {world[1].endpoint, world[kFirstClone].endpoint};
  world.Start(kMoved);
  world.loop.RunFor(Duration::Seconds(60));
  ASSERT_TRUE(Confirm(world, kMoved));
  ASSERT_TRUE(Started(world, kMoved));
  EXPECT_EQ(world.node(kMoved).cluster(), world.node(1).cluster());
}

}  // namespace
}  // namespace metasrv::node
