// Tests a cluster whose volumes are rolled back to disk snapshots from different times (docs/decisions/0051).
#include <gtest/gtest.h>

#include <array>
#include <string>
#include <vector>

#include "sm/layout.h"
#include "sm/read.h"
#include "tests/support/node_world.h"

namespace metasrv::node {
namespace {

struct Rollback {
  bool shares_term = false;  // the restored majority elects a leader that node 3 has followed in that term
  int later_writes = 0;      // writes that the restored majority makes before node 3 starts
};

class RestoredVolumes : public testing::TestWithParam<Rollback> {
 protected:
  void Write(int count, const std::string& value) {
    for (int i = 0; i < count; ++i) ASSERT_TRUE(world_.Put(1, "k", value).ok());
    world_.loop.RunFor(Duration::Seconds(3));
  }
  // Starts nodes 1 and 2. Node 2 gets so long an election timeout that node 1 wins the next term.
  void ElectFirstNode() {
    world_[2].options.raft.election_timeout_max = Duration::Seconds(600);
    world_.Start(1);
    world_.Start(2);
    ASSERT_EQ(world_.AwaitLeader(), 1U);
  }
  // Rolls nodes 1 and 2 back, so that only node 3 keeps the writes of the value "lost". Node 3 has purged its log far
  // beyond their disk snapshots. Before those writes, node 1 wins `elections` more terms.
  void RollBackTwoOfThree(int elections) {
    for (std::uint64_t id = 1; id <= 3; ++id) {
      test::Machine& machine = world_.Add(id);
      machine.options.snapshot_logs_since_last = 10;
      machine.options.max_applied_log_to_keep = 2;
      machine.options.single = id == 1;
      if (id != 1) machine.options.join = {world_[1].endpoint};
      world_.Start(id);
      ASSERT_TRUE(world_.RunUntil([&] { return machine.started.has_value(); }));
    }
    Write(1, "first");
    const auto logs = std::array{world_[1].log.contents, world_[2].log.contents};
    const auto states = std::array{world_[1].state, world_[2].state};
    for (int election = 0; election < elections; ++election) {
      for (std::uint64_t id = 1; id <= 3; ++id) world_.Crash(id);
      ElectFirstNode();
      world_.Start(3);
    }
    Write(50, "lost");
    for (std::uint64_t id = 1; id <= 3; ++id) world_.Crash(id);
    for (std::uint64_t id = 1; id <= 2; ++id) {
      world_[id].log.contents = logs.at(id - 1);
      world_[id].state = states.at(id - 1);
    }
  }

  test::NodeWorld world_;
};

TEST_P(RestoredVolumes, TheNodeWithTheLatestSnapshotStopsAndKeepsItsDataIfItStartsLast) {
  RollBackTwoOfThree(GetParam().shares_term ? 1 : 0);
  ElectFirstNode();
  Write(GetParam().later_writes, "new");
  EXPECT_EQ(world_[3].log.contents.hard_state->term == world_.node(1).raft().term(), GetParam().shares_term);
  const std::vector<Entry> kept = world_[3].log.contents.entries;
  world_.Start(3);
  EXPECT_EQ(world_.Get(3, "k"), "?");
  ASSERT_TRUE(world_.RunUntil([&] { return world_[3].exit.has_value(); }));
  EXPECT_EQ(world_[3].exit->reason, ExitReason::kContradicted);
  EXPECT_EQ(world_[3].log.contents.entries, kept);
  EXPECT_EQ(sm::GetRecord(world_[3].state, "k", WallMillis()).value().data(), "lost");
}

INSTANTIATE_TEST_SUITE_P(, RestoredVolumes,
                         testing::Values(Rollback{false, 0}, Rollback{false, 100}, Rollback{true, 0},
                                         Rollback{true, 100}));

TEST_F(RestoredVolumes, NothingIsLostIfTheLatestSnapshotIsInTheFirstMajority) {
  RollBackTwoOfThree(0);
  world_.Start(3);
  world_.Start(2);
  ASSERT_EQ(world_.AwaitLeader(), 3U);
  world_.Start(1);
  EXPECT_TRUE(world_.RunUntil([&] { return world_.Get(1, "k") == "lost"; }));
}

TEST_F(RestoredVolumes, ALateNodeWithAHigherTermDeposesNoLeader) {
  RollBackTwoOfThree(3);
  ElectFirstNode();
  Write(1, "new");
  const Term term = world_.node(1).raft().term();
  ASSERT_GT(world_[3].log.contents.hard_state->term, term);
  world_.Start(3);
  ASSERT_TRUE(world_.RunUntil([&] { return world_[3].exit.has_value(); }));
  EXPECT_EQ(world_[3].exit->other_history_voters, (std::vector{world_[1].endpoint, world_[2].endpoint}));
  EXPECT_EQ(world_.node(1).raft().term(), term);
  EXPECT_EQ(world_.Get(2, "k"), "new");
}

TEST_F(RestoredVolumes, ALateNodeGetsNoVoteFromANodeWhoseCommittedEntriesItLacks) {
  RollBackTwoOfThree(3);
  ElectFirstNode();
  Write(1, "new");
  world_.Crash(1);
  world_.Start(3);
  const auto reports_reason = [&] { return world_.node(2).status().waiting.contains("has another history"); };
  ASSERT_TRUE(world_.RunUntil(reports_reason, world_[2].options.raft.election_timeout_max * 4));
  EXPECT_FALSE(world_.node(3).raft().leads());
  world_.Start(1);
  ASSERT_TRUE(world_.RunUntil([&] { return world_[3].exit.has_value(); }));
  EXPECT_EQ(world_.Get(2, "k"), "new");
}

TEST_F(RestoredVolumes, ADivergenceVerdictHoldsUntilNoQuorumCanHaveTheOtherHistory) {
  RollBackTwoOfThree(0);
  world_[3].options.repair = {.voters = {world_[1].endpoint, world_[2].endpoint}, .verdict = "diverged"};
  world_.Start(3);
  world_.loop.RunFor(Duration::Seconds(3));
  EXPECT_EQ(world_.node(3).status().wait.reason, lifecycle::Wait::Reason::kDiverged);
  // Node 2 returns empty. Only node 1 can then have the other history, and it is no quorum alone.
  world_[2].log.contents = {};
  world_[2].state = sm::MemStore();
  world_[2].seed += 100;
  world_.Start(2);
  EXPECT_TRUE(world_.RunUntil([&] { return world_[3].trace.Has("takes part again"); }));
}

// A node that runs on its outline can compare only the epochs that the outline has.
TEST(Outline, IsRecordedAgainWhenAnEpochGetsItsMark) {
  test::NodeWorld world;
  world.GrowTo(3);
  test::Machine& follower = world[3];
  std::optional<std::string> recorded;
  follower.on_place = [&](const Place& /*place*/) { recorded = follower.state.Get(sm::kEpochsRow); };
  world.Crash(3);
  world.Start(3);
  world.loop.RunFor(Duration::Seconds(5));
  const std::optional<std::string> before = recorded;
  world.Crash(1);
  ASSERT_TRUE(world.Put(world.AwaitLeader(), "k", "v").ok());
  ASSERT_EQ(world.Get(3, "k"), "v");
  EXPECT_NE(recorded, before);
  EXPECT_EQ(recorded, follower.state.Get(sm::kEpochsRow));
}

TEST(RolledBackCluster, ConvictsALearnerThatItHasForgottenInsteadOfCallingItRemoved) {
  test::NodeWorld world;
  world.Add(1).options.single = true;
  world.Start(1);
  ASSERT_EQ(world.AwaitLeader(), 1U);
  ASSERT_TRUE(world.Put(1, "k", "first").ok());
  world.loop.RunFor(Duration::Seconds(3));
  const auto log = world[1].log.contents;
  const auto state = world[1].state;
  test::Machine& learner = world.Add(2);
  learner.options.learner = true;
  learner.options.join = {world[1].endpoint};
  world.Start(2);
  ASSERT_TRUE(world.RunUntil([&] { return learner.started.has_value(); }));
  ASSERT_TRUE(world.Put(1, "k", "lost").ok());
  world.loop.RunFor(Duration::Seconds(3));

  world.Crash(1);
  world[1].log.contents = log;
  world[1].state = state;
  world.Start(1);
  ASSERT_TRUE(world.RunUntil([&] { return learner.exit.has_value(); }));
  EXPECT_EQ(learner.exit->reason, ExitReason::kContradicted);
  EXPECT_EQ(sm::GetRecord(learner.state, "k", WallMillis()).value().data(), "lost");
}

}  // namespace
}  // namespace metasrv::node
