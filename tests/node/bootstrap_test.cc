// Tests an empty node with `single`, which is either the first node of a cluster or a member that has lost its volume.
// A cluster *claims* such a node if it lists the node as a member.
#include <gtest/gtest.h>

#include "node/wire.h"
#include "sm/layout.h"
#include "sm/row_codec.h"
#include "tests/node/copies.h"
#include "tests/support/sweep_stride.h"

namespace metasrv::node {
namespace {

using test::Machine;
using test::NodeWorld;

Machine& StartEmptyWithSingle(NodeWorld& world) {
  Machine& machine = world.Add(1);
  machine.seed = 1001;
  machine.options.single = true;
  machine.options.bootstrap_delay = kBootstrapDelay;
  world.Start(1);
  return machine;
}

void GrowAndLoseTheFirstNode(NodeWorld& world, std::uint64_t size) {
  world.GrowTo(size);
  ASSERT_TRUE(world.Put(1, "k", "v").ok());
  world.Crash(1);
  world.loop.RunFor(Duration::Seconds(5));
}

// Restarts node 1 of three with an empty disk while the other two cannot reach it, so that it bootstraps a new cluster.
Machine& BootstrapInAPartition(NodeWorld& world) {
  GrowAndLoseTheFirstNode(world, 3);
  world.network.cut_off = {world[1].endpoint};
  Machine& machine = StartEmptyWithSingle(world);
  EXPECT_TRUE(Started(world, 1));
  return machine;
}

// Adds node 3 with an imported backup, which has the voters `voters` and ends at entry `applied`. Its `join` names node
// 1.
Machine& AddImportedThird(NodeWorld& world, const LogId& applied, const NodeSet& voters) {
  Machine& machine = world.Add(3);
  machine.options.join = {world[1].endpoint};
  pb::StoredMembership membership;
  *membership.mutable_membership() = ToProto(UniformMembership(voters));
  sm::WriteBatch rows;
  rows.Put(std::string(sm::kLastAppliedRow), ToProto(applied).SerializeAsString());
  rows.Put(std::string(sm::kLastMembershipRow), membership.SerializeAsString());
  pb::Import import;
  import.set_term(applied.term.value());
  rows.Put(std::string(sm::kImportRow), import.SerializeAsString());
  EXPECT_TRUE(machine.state.Write(std::move(rows)));
  machine.log.contents.node_id = NodeId(3);
  return machine;
}

Machine& StartImportedThird(NodeWorld& world, const LogId& applied,
                            const NodeSet& voters = {NodeId(1), NodeId(2), NodeId(3)}) {
  Machine& machine = AddImportedThird(world, applied, voters);
  world.Start(3);
  return machine;
}

TEST(EmptySingleNode, WithoutAClusterServesWithinASecond) {
  NodeWorld world;
  const Machine& machine = StartEmptyWithSingle(world);
  EXPECT_TRUE(world.RunUntil([&] { return machine.started.has_value(); }, Duration::Millis(700)));
  EXPECT_TRUE(world.Put(1, "k", "v").ok());
}

TEST(EmptySingleNode, EndsItsBootstrapAsTheLeaderAndAfterItsRegistration) {
  NodeWorld world;
  StartEmptyWithSingle(world);
  std::optional<NodeStatus> status;
  world.node(1).AfterBootstrap([&] { status = world.node(1).status(); });
  ASSERT_TRUE(Started(world, 1));
  ASSERT_TRUE(status);
  EXPECT_EQ(status->raft.leader, NodeId(1));
  EXPECT_EQ(status->last_applied.value().index, LogIndex(4));
}

TEST(EmptySingleNode, EndsItsBootstrapBeforeTheJoinWhenAClusterClaimsIt) {
  NodeWorld world;
  GrowAndLoseTheFirstNode(world, 3);
  StartEmptyWithSingle(world);
  std::optional<NodeStatus> status;
  world.node(1).AfterBootstrap([&] { status = world.node(1).status(); });
  ASSERT_TRUE(Started(world, 1));
  ASSERT_TRUE(status);
  EXPECT_FALSE(status->last_applied);
}

TEST(EmptySingleNode, JoinsTheClusterThatHasItAsAMember) {
  for (const std::uint64_t size : {2, 3, 5}) {
    NodeWorld world;
    GrowAndLoseTheFirstNode(world, size);
    StartEmptyWithSingle(world);
    EXPECT_NE(world.Get(1, "k"), "") << size;
    ASSERT_TRUE(Started(world, 1)) << size;
    EXPECT_EQ(world.Get(1, "k"), "v");
    EXPECT_TRUE(world.node(2).raft().CountsDisk(NodeId(1), world.node(1).raft().incarnation()));
  }
}

TEST(EmptySingleNode, ThatIsBackBeforeTheNextHeartbeatIsClaimedInTime) {
  NodeWorld world;
  world.GrowTo(3);
  ASSERT_TRUE(world.Put(1, "k", "v").ok());
  for (const std::uint64_t id : {1, 2, 3}) {
    world.Crash(id);
    RaftOptions& raft = world[id].options.raft;
    raft.heartbeat_interval = Duration::Seconds(2);
    raft.election_timeout_min = Duration::Seconds(4);
    raft.election_timeout_max = Duration::Seconds(6);
    world.Start(id);
  }
  static_cast<void>(world.node(world.AwaitLeader()).TransferLeadership(NodeId(2)));
  ASSERT_TRUE(world.RunUntil([&] { return world.node(2).raft().leads(); }));
  world.loop.RunFor(Duration::Millis(100));
  world.Crash(1);
  world[2].transport->Disconnect(world[1].endpoint);
  const Machine& machine = StartEmptyWithSingle(world);
  ASSERT_TRUE(Started(world, 1));
  EXPECT_FALSE(machine.trace.Has("Initialized with"));
  EXPECT_EQ(world.Get(1, "k"), "v");
}

TEST(EmptySingleNode, JoinsWheneverItsPowerFailsMeanwhile) {
  for (int millis = 0; millis < 1500; millis += 7 * test::SweepStride()) {
    NodeWorld world;
    GrowAndLoseTheFirstNode(world, 3);
    StartEmptyWithSingle(world);
    world.loop.RunFor(Duration::Millis(millis));
    for (const std::uint64_t id : {1, 2, 3}) world.Crash(id);
    for (const std::uint64_t id : {1, 2, 3}) world.Start(id);
    ASSERT_TRUE(Started(world, 1)) << millis;
    ASSERT_EQ(world.Get(1, "k"), "v") << millis;
  }
}

TEST(EmptySingleNode, ThatIsClaimedBeforeAnyWriteAsksToBeDiscarded) {
  NodeWorld world;
  const Machine& machine = BootstrapInAPartition(world);
  world.network.cut_off.clear();
  ASSERT_TRUE(world.RunUntil([&] { return machine.exit.has_value(); }));
  EXPECT_EQ(machine.exit->reason, ExitReason::kDiscard);
  EXPECT_TRUE(machine.exit->join == world[2].endpoint || machine.exit->join == world[3].endpoint);
}

TEST(EmptySingleNode, ThatIsClaimedAfterAWriteStopsAndKeepsItsData) {
  NodeWorld world;
  const Machine& machine = BootstrapInAPartition(world);
  ASSERT_TRUE(world.Put(1, "own", "1").ok());
  const std::vector<Entry> kept = machine.log.contents.entries;
  world.network.cut_off.clear();
  ASSERT_TRUE(world.RunUntil([&] { return machine.exit.has_value(); }));
  EXPECT_EQ(machine.exit->reason, ExitReason::kContradicted);
  EXPECT_EQ(machine.exit->other_history_voters.size(), 1U);
  EXPECT_EQ(machine.log.contents.entries, kept);
  EXPECT_EQ(world.Get(2, "k"), "v");
}

TEST(EmptySingleNode, ThatHasHadAPeerSinceGoesOnServing) {
  NodeWorld world;
  const Machine& machine = BootstrapInAPartition(world);
  ASSERT_TRUE(world.Put(1, "own", "1").ok());
  world.network.cut_off = {world[2].endpoint, world[3].endpoint};
  world.Add(4).options.join = {world[1].endpoint};
  world.Start(4);
  ASSERT_TRUE(Started(world, 4));
  pb::ForwardRequest leave;
  leave.mutable_leave()->set_node_id(4);
  ASSERT_EQ(world.Ask(1, leave).error(), pb::FORWARD_OK);
  world.network.cut_off.clear();
  world.loop.RunFor(Duration::Seconds(30));
  EXPECT_FALSE(machine.exit);
  EXPECT_EQ(world.Get(1, "own"), "1");
}

TEST(ClusterNames, KeepANodeOutOnlyIfBothAreSetAndDiffer) {
  for (const auto& [first, second, joins] :
       {std::tuple{"prod", "staging", false}, {"prod", "prod", true}, {"prod", "", true}, {"", "staging", true}}) {
    NodeWorld world;
    world.GrowTo(1);
    world.Crash(1);
    world[1].options.cluster_name = first;
    world.Start(1);
    Machine& machine = world.Add(2);
    machine.options.join = {world[1].endpoint};
    machine.options.cluster_name = second;
    world.Start(2);
    ASSERT_TRUE(world.RunUntil([&] { return machine.started.has_value(); }));
    EXPECT_EQ(world.node(1).raft().membership().Contains(NodeId(2)), joins) << first << " " << second;
    EXPECT_TRUE(joins || machine.started->error().contains("has the `cluster_name` prod, and this one staging"));
  }
}

TEST(Bootstrap, IgnoresAClusterThatReachesItUnderAnotherMembersName) {
  NodeWorld world;
  GrowAndLoseTheFirstNode(world, 3);
  Machine& other = world.Add(9);
  other.options.raft.id = NodeId(1);
  other.options.single = true;
  world.Start(9);
  ASSERT_TRUE(Started(world, 9));
  world.network.aliases[world[1].endpoint] = other.endpoint;
  world.loop.RunFor(Duration::Seconds(30));
  EXPECT_FALSE(other.exit);
}

TEST(Bootstrap, DoesNotAdmitAnImportedMemberOfAnotherCluster) {
  NodeWorld world;
  world.GrowTo(1);
  const Machine& imported = StartImportedThird(world, {Term(1), NodeId(2), LogIndex(40)});
  const auto has_joined = [&] { return world.node(1).raft().membership().Contains(NodeId(3)); };
  ASSERT_TRUE(world.RunUntil([&] { return imported.started || has_joined(); }, Duration::Seconds(300)));
  ASSERT_FALSE(has_joined());
  EXPECT_TRUE(imported.exit->text.contains("belongs to another cluster")) << imported.exit->text;
}

TEST(MovedImport, ThatTheClusterDoesNotListReportsTheRemedy) {
  NodeWorld world;
  world.GrowTo(1);
  StartImportedThird(world, {Term(1), NodeId(2), LogIndex(40)});
  world.loop.RunFor(Duration::Seconds(1));
  world.Crash(3);
  CopyOf(world, 3).options.join = {world[1].endpoint};
  world.Start(3 + test::kCopyOffset);
  const auto waiting = [&] { return world.node(3 + test::kCopyOffset).status().waiting; };
  EXPECT_TRUE(world.RunUntil([&] { return waiting().contains("move its df_meta away"); })) << waiting();
}

TEST(Bootstrap, DoesNotAdmitAnImportWhoseEntriesItHasPurged) {
  NodeWorld world;
  Machine& first = world.Add(1);
  first.options.single = true;
  first.options.max_applied_log_to_keep = 0;
  world.Start(1);
  ASSERT_TRUE(Started(world, 1));
  for (int i = 0; i < 60; ++i) ASSERT_TRUE(world.Put(1, "k", "v").ok());
  world.node(1).TriggerSnapshot();
  ASSERT_TRUE(world.RunUntil([&] { return world.node(1).raft().log().begin() > LogIndex(50); }));
  const Machine& imported = StartImportedThird(world, {Term(1), NodeId(2), LogIndex(40)});
  const auto has_joined = [&] { return world.node(1).raft().membership().Contains(NodeId(3)); };
  ASSERT_TRUE(world.RunUntil([&] { return imported.started || has_joined(); }, Duration::Seconds(300)));
  EXPECT_FALSE(has_joined());
}

TEST(RestoredMember, StopsAsSoonAsItDecidesToRefill) {
  NodeWorld world;
  world.GrowTo(3);
  const LogId exported = *world.node(3).status().last_applied;
  world.Crash(3);
  const Machine& restored = StartImportedThird(world, exported);
  ASSERT_TRUE(world.RunUntil([&] { return restored.exit.has_value(); }));
  EXPECT_EQ(restored.exit->reason, ExitReason::kDiscard);
  EXPECT_TRUE(restored.node->stopped());
}

TEST(RestoredMember, ThatWasNoVoterYetRefillsAlsoIfItMeetsItsClusterLate) {
  NodeWorld world;
  world.GrowTo(3);
  const LogId exported = *world.node(3).status().last_applied;
  world.Crash(3);
  world.network.cut_off = {world[3].endpoint};
  const Machine& restored = StartImportedThird(world, exported, {NodeId(1), NodeId(2)});
  world.loop.RunFor(Duration::Seconds(5));
  world.network.cut_off.clear();
  ASSERT_TRUE(world.RunUntil([&] { return restored.exit.has_value(); }));
  EXPECT_EQ(restored.exit->reason, ExitReason::kDiscard);
}

TEST(RestoredMember, RefillsFromTheOtherVoterOfAPairBesideARemovedNodeThatStillRuns) {
  NodeWorld world;
  world.GrowTo(3);
  const LogId exported = *world.node(3).status().last_applied;
  world.Crash(1);
  world.loop.RunFor(Duration::Seconds(5));
  pb::ForwardRequest leave;
  leave.set_hops(1);
  leave.mutable_leave()->set_node_id(1);
  ASSERT_EQ(world.Ask(2, leave).error(), pb::FORWARD_OK);
  world.Crash(3);
  world.loop.RunFor(Duration::Seconds(5));
  world.network.cut_off = {world[2].endpoint};
  world.Start(1);
  const Machine& restored = StartImportedThird(world, exported);
  world.loop.RunFor(Duration::Seconds(5));
  world.network.cut_off.clear();
  ASSERT_TRUE(world.RunUntil([&] { return restored.exit.has_value(); }));
  EXPECT_EQ(restored.exit->reason, ExitReason::kDiscard);
}

// The export contains an entry that the other voter lost in a crash, so the restored node does not discard its data by
// itself.
TEST(RestoredMember, OfAPairNamesTheRemedyAlsoIfTheOtherVoterHasMoved) {
  constexpr std::uint64_t kMoved = 1 + test::kCopyOffset;
  NodeWorld world;
  world.GrowTo(1);
  world.Add(3).options.join = {world[1].endpoint};
  test::StartAll(world, {3});
  world.loop.RunFor(Duration::Seconds(1));
  const LogId exported = *world.node(3).status().last_applied;
  world.Crash(1);
  world.Crash(3);
  Machine& restored = AddImportedThird(world, exported, {NodeId(1), NodeId(3)});
  sm::WriteBatch nodes;
  nodes.Put(sm::NodeRow(NodeId(1)), world[1].state.Get(sm::NodeRow(NodeId(1))).value());
  ASSERT_TRUE(restored.state.Write(std::move(nodes)));
  restored.log.contents.purged = exported;
  restored.log.contents.entries = {Entry::Blank({exported.term, exported.leader, exported.index.Next()})};
  restored.options.join = {CopyOf(world, 1).endpoint};
  world.Start(3);
  world.Start(kMoved);
  ASSERT_TRUE(test::AwaitsConfirmation(world, kMoved));
  ASSERT_TRUE(test::Confirm(world, kMoved));
  const auto waiting = [&] { return world.node(3).status().waiting; };
  EXPECT_TRUE(world.RunUntil([&] { return waiting().contains("move its df_meta away"); })) << waiting();
}

// Every cluster of node 1 begins with the same entry ids, so they do not show that it has the import's data.
TEST(RestoredMember, KeepsItsDataBesideAClusterThatHasItsEntryIdsAndDoesNotListIt) {
  NodeWorld world;
  world.GrowTo(1);
  const Machine& imported = StartImportedThird(world, *world.node(1).status().last_applied);
  ASSERT_TRUE(world.RunUntil([&] { return imported.exit.has_value(); }, Duration::Seconds(300)));
  EXPECT_EQ(imported.exit->reason, ExitReason::kTimeout);
  EXPECT_TRUE(imported.exit->text.contains("belongs to another cluster")) << imported.exit->text;
  EXPECT_FALSE(world.node(1).raft().membership().Contains(NodeId(3)));
}

// Starts node 3 on a restored backup that lists node 1 as a voter, and has a write of the log time `written`.
void StartRestoredClaimant(NodeWorld& world, WallMillis written) {
  Machine& restored = AddImportedThird(world, {Term(1), NodeId(1), LogIndex(2)}, {NodeId(1), NodeId(3)});
  pb::Import import;
  import.set_oldest_write_ms(written.value());
  sm::WriteBatch rows;
  rows.Put(std::string(sm::kImportRow), import.SerializeAsString());
  rows.Put(sm::NodeRow(NodeId(1)), world[1].state.Get(sm::NodeRow(NodeId(1))).value());
  ASSERT_TRUE(restored.state.Write(std::move(rows)));
  world.Start(3);
  world.loop.RunFor(Duration::Seconds(30));
}

TEST(EmptySingleNode, StopsForARestoredClusterWithAnOlderWriteButNotForACopyOfItsOwn) {
  for (const bool is_copy : {false, true}) {
    NodeWorld world;
    world.GrowTo(1);
    ASSERT_TRUE(world.Put(1, "k", "v").ok());
    const auto first_write = sm::PeekTime(*world[1].log.contents.entries.at(2).payload).value();
    StartRestoredClaimant(world, WallMillis(is_copy ? first_write : first_write - 1));
    ASSERT_EQ(world[1].exit.has_value(), !is_copy);
    EXPECT_TRUE(is_copy || world[1].exit->reason == ExitReason::kContradicted);
  }
}

TEST(EmptySingleNode, KeepsItsUnusedClusterBesideTheImportOfAMemberThatItHasRemoved) {
  NodeWorld world;
  world.GrowTo(2);
  pb::ForwardRequest leave;
  leave.mutable_leave()->set_node_id(2);
  ASSERT_EQ(world.Ask(1, leave).error(), pb::FORWARD_OK);
  StartRestoredClaimant(world, WallMillis());
  EXPECT_FALSE(world[1].exit);
}

TEST(EmptyNode, StoresItsClusterIdBeforeAnyTermOrEntry) {
  NodeWorld world;
  world.GrowTo(2);
  const std::vector<io::LogBatch>& written = world[2].log.written;
  const auto binds = std::ranges::find_if(written, [&](const io::LogBatch& batch) {
    return batch.record && batch.record->bound == world.node(1).cluster();
  });
  ASSERT_NE(binds, written.end());
  EXPECT_TRUE(std::none_of(written.begin(), binds,
                           [](const io::LogBatch& batch) { return batch.hard_state || !batch.append.empty(); }));
}

}  // namespace
}  // namespace metasrv::node
