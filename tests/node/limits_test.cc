// What a node takes on, and how it lives with a disk that runs full.
#include <gtest/gtest.h>

#include "consensus/core.h"
#include "tests/support/node_world.h"

namespace metasrv::node {
namespace {

using test::NodeWorld;
using test::PutCommand;

pb::Command DeleteCommand(const std::string& key) {
  pb::Command command = PutCommand(key, "");
  command.mutable_upsert_kv()->mutable_value()->mutable_delete_();
  return command;
}

class Limits : public ::testing::Test {
 protected:
  Outcome Write(std::uint64_t via, pb::Command command) {
    std::optional<Outcome> result;
    world.node(via).Write(std::move(command), [&](Outcome answer) { result = std::move(answer); });
    EXPECT_TRUE(world.RunUntil([&] { return result.has_value(); }));
    return result.value_or(Outcome{});
  }
  std::uint64_t Low() { return world[1].options.disk_free_low; }
  std::uint64_t Critical() { return world[1].options.disk_free_critical; }

  NodeWorld world;
};

TEST_F(Limits, WhileAMajorityOfTheDisksIsAlmostFullOnlyDeletionsAndReadsGoOn) {
  world.GrowTo(3);
  const std::uint64_t leader = world.AwaitLeader();
  const std::uint64_t other = leader == 1 ? 2 : 1;
  ASSERT_TRUE(world.Put(leader, "k", "v").ok());
  world[leader].log.free_bytes = world[other].log.free_bytes = Low() - 1;
  world.loop.RunFor(Duration::Seconds(1));
  for (const std::uint64_t via : {leader, other}) {
    const Outcome refused = Write(via, PutCommand("new", "v"));
    EXPECT_EQ(refused.reply.error(), pb::FORWARD_NO_SPACE);
    EXPECT_EQ(refused.reply.detail(), "disk of raft_dir almost full: 511 MiB free; delete keys or add space");
  }
  EXPECT_EQ(world.Get(other, "k"), "v");
  EXPECT_TRUE(Write(other, DeleteCommand("k")).ok());
  EXPECT_EQ(world.Get(other, "k"), "");
  EXPECT_TRUE(world[leader].trace.Has("disk of raft_dir almost full: 511 MiB free; only deletions"));
  world[leader].log.free_bytes = Low() + 1;
  world.loop.RunFor(Duration::Seconds(1));
  EXPECT_EQ(Write(leader, PutCommand("new", "v")).reply.error(), pb::FORWARD_NO_SPACE) << "a little more is not enough";
  world[leader].log.free_bytes = 2 * Low();
  world.loop.RunFor(Duration::Seconds(1));
  EXPECT_TRUE(Write(leader, PutCommand("new", "v")).ok());
  EXPECT_TRUE(world[leader].trace.Has("has room again"));
}

TEST_F(Limits, ANodeWhoseDiskIsFullHandsLeadershipOnStaysUpAndComesBackByItself) {
  world.GrowTo(3);
  const std::uint64_t full = world.AwaitLeader();
  world[full].log.free_bytes = Critical() - 1;
  ASSERT_TRUE(world.RunUntil([&] {
    const auto leader = world.node(full).leader();
    return leader && *leader != NodeId(full);
  }));
  const std::size_t stored = world[full].log.contents.entries.size();
  EXPECT_TRUE(world.Put(full, "k", "v").ok()) << "passed on to the new leader";
  world.loop.RunFor(Duration::Seconds(5));
  EXPECT_LE(world[full].log.contents.entries.size(), stored);
  EXPECT_TRUE(world[full].fatal.empty());
  EXPECT_FALSE(world.node(full).status().stopped);
  world[full].log.free_bytes.reset();
  world[full].log.free_bytes = 4 * Low();
  EXPECT_TRUE(world.RunUntil([&] { return world[full].log.contents.entries.size() > stored; }));
  EXPECT_EQ(world.Get(full, "k"), "v");
}

TEST_F(Limits, ADiskThatFillsInOneStepEndsNoNodeAndItServesAgainWhenThereIsRoom) {
  world.GrowTo(3);
  for (const bool fills_leader : {true, false}) {
    const std::uint64_t leader = world.AwaitLeader();
    const std::uint64_t full = fills_leader ? leader : leader % 3 + 1;
    world[full].log.free_bytes = 0;
    world[full].log.has_room = false;
    world.node(full).Write(PutCommand("k", "v"), [](const Outcome&) {});
    world.loop.RunFor(Duration::Seconds(5));
    EXPECT_TRUE(world[full].fatal.empty()) << world[full].fatal.front();
    EXPECT_NE(world.AwaitLeader(), full);
    world[full].log.free_bytes = 4 * Low();
    world[full].log.has_room = true;
    EXPECT_TRUE(world.Put(full, "k", "w").ok());
    EXPECT_TRUE(world.RunUntil([&] { return world.Get(full, "k") == "w"; }));
  }
}

TEST_F(Limits, ANodeWithoutRoomForAMomentOnlyServesAgain) {
  world.GrowTo(1);
  world[1].log.has_room = false;
  world[1].log.free_bytes = 0;
  world.node(1).Write(PutCommand("k", "v"), [](const Outcome&) {});
  world.loop.RunReady();
  world[1].log.free_bytes = 4 * Low();
  world[1].log.has_room = true;
  EXPECT_EQ(world.AwaitLeader(), 1);
  EXPECT_TRUE(world.Put(1, "k", "w").ok());
}

TEST_F(Limits, AStartWithAFullDiskSucceedsAndServesOnceThereIsRoom) {
  world.Add(1).options.single = true;
  world.Start(1);
  ASSERT_TRUE(world.RunUntil([&] { return world[1].started.has_value(); }));
  world.Put(1, "k", "v");
  world.Crash(1);
  world[1].log.free_bytes = 0;
  world.StartBare(1);
  world.loop.RunFor(Duration::Seconds(10));
  EXPECT_EQ(world.node(1).leader(), std::nullopt);
  EXPECT_TRUE(world[1].fatal.empty());
  world[1].log.free_bytes = 4 * Low();
  EXPECT_EQ(world.AwaitLeader(), 1);
  EXPECT_EQ(world.Get(1, "k"), "v");
}

TEST_F(Limits, AStartThatNeedsRoomAndHasNoneEndsAtOnceAndSaysWhatIsNeeded) {
  for (const bool is_new : {true, false}) {
    if (is_new) world.Add(1).options.single = true;
    world[1].log.free_bytes = Critical() - 1;
    world.Start(1);
    world.loop.RunFor(Duration::Millis(10));
    ASSERT_TRUE(world[1].started.has_value()) << is_new;
    EXPECT_EQ(
        world[1].started->error(),
        "this node can neither lead nor store entries: the disk of 'raft_dir' has 255 MiB free, and at least 256 MiB "
        "are needed: remove other files from it, enlarge it, or raise the quota");
    world.Crash(1);
    world[1].log.free_bytes = 4 * Low();
    world.Start(1);
    ASSERT_TRUE(world.RunUntil([&] { return world[1].started.has_value(); }));
    EXPECT_TRUE(world[1].started->has_value());
    world.Crash(1);
  }
}

TEST_F(Limits, AMemberWithAFullDiskStartsWhereOthersLeadAndSaysThatItIsFull) {
  world.GrowTo(3);
  ASSERT_TRUE(world.Put(world.AwaitLeader(), "k", "v").ok());
  world.Crash(3);
  world[3].log.free_bytes = 0;
  world[3].lines.clear();
  world.Start(3);
  ASSERT_TRUE(world.RunUntil([&] { return world[3].started.has_value(); }));
  EXPECT_TRUE(world[3].started->has_value()) << world[3].started->error();
  ASSERT_FALSE(world[3].lines.empty());
  EXPECT_TRUE(world[3].lines.front().starts_with("Warning: this node can neither lead nor store entries: "));
}

TEST_F(Limits, AWriteThatNobodyCanTakeForWantOfRoomIsRefusedAtOnceWithTheReason) {
  world.GrowTo(1);
  world[1].log.free_bytes = 0;
  ASSERT_TRUE(world.RunUntil([&] { return !world.node(1).leader(); }));
  for (const pb::Command& command : {PutCommand("k", "v"), DeleteCommand("k")}) {
    std::optional<Outcome> result;
    world.node(1).Write(command, [&](Outcome answer) { result = std::move(answer); });
    world.loop.RunReady();
    ASSERT_TRUE(result.has_value());
    EXPECT_EQ(result->reply.error(), pb::FORWARD_NO_SPACE);
    EXPECT_TRUE(result->reply.detail().starts_with("this node can neither lead nor store entries: the disk of "))
        << result->reply.detail();
  }
}

TEST_F(Limits, MoreBytesThanMayWaitAreBusyAndDeletionsPass) {
  world.Add(1).options.single = true;
  world[1].options.pending_bytes_max = 500;
  world.Start(1);
  ASSERT_TRUE(world.RunUntil([&] { return world[1].started.has_value(); }));
  world[1].log.hold = true;
  std::vector<pb::ForwardError> answers;
  const auto note = [&](const Outcome& result) { answers.push_back(result.reply.error()); };
  world.node(1).Write(PutCommand("a", std::string(300, 'x')), note);
  world.loop.RunReady();
  world.node(1).Write(PutCommand("b", std::string(300, 'x')), note);
  world.loop.RunReady();
  EXPECT_EQ(answers, std::vector{pb::FORWARD_BUSY});
  world.node(1).Write(DeleteCommand("a"), note);
  world.loop.RunReady();
  EXPECT_EQ(answers.size(), 1);
  world[1].log.Release();
  world.loop.RunReady();
  EXPECT_EQ(answers, (std::vector{pb::FORWARD_BUSY, pb::FORWARD_OK, pb::FORWARD_OK}));
}

TEST_F(Limits, AFailedWriteReleasesItsBytes) {
  world.Add(1).options.pending_bytes_max = 500;
  world.StartBare(1);
  for (int i = 0; i < 2; ++i) EXPECT_EQ(world.Put(1, "k", std::string(300, 'x')).reply.error(), pb::FORWARD_NO_LEADER);
}

TEST_F(Limits, OneWriteAboveTheLimitIsServedAmongSmallOnes) {
  world.Add(1).options.single = true;
  world[1].options.pending_bytes_max = 500;
  world.Start(1);
  ASSERT_TRUE(world.RunUntil([&] { return world[1].started.has_value(); }));
  world[1].log.hold = true;
  std::vector<pb::ForwardError> answers;
  for (const std::size_t size : {200, 1000, 200, 1000, 200}) {
    answers.push_back(pb::FORWARD_UNKNOWN);
    world.node(1).Write(
        PutCommand("a", std::string(size, 'x')),
        [&answers, at = answers.size() - 1](const Outcome& result) { answers.at(at) = result.reply.error(); });
    world.loop.RunReady();
  }
  world[1].log.Release();
  world.loop.RunReady();
  EXPECT_EQ(answers, (std::vector{pb::FORWARD_OK, pb::FORWARD_OK, pb::FORWARD_OK, pb::FORWARD_BUSY, pb::FORWARD_BUSY}));
}

TEST_F(Limits, MoreReadsThanMayWaitAreTurnedAway) {
  world.Add(1).options.single = true;
  world[1].options.pending_reads_max = 2;
  world.Start(1);
  ASSERT_TRUE(world.RunUntil([&] { return world[1].started.has_value(); }));
  for (int round = 0; round < 2; ++round) {
    std::vector<ReadStatus> answers;
    for (int i = 0; i < 3; ++i) {
      world.node(1).Read([&](const ReadResult& result) { answers.push_back(result.status); });
    }
    world.loop.RunReady();
    EXPECT_EQ(answers, (std::vector{ReadStatus::kBusy, ReadStatus::kReady, ReadStatus::kReady}));
  }
}

}  // namespace
}  // namespace metasrv::node
