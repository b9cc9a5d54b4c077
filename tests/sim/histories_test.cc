#include "sim/checkers/truth/histories.h"

#include <gtest/gtest.h>

#include "tests/sim/judge_support.h"

namespace metasrv::sim {
namespace {

constexpr NodeId kFirst(1), kSecond(2);

// Node kFirst has bootstrapped a second cluster, and node kSecond belongs to the main cluster.
class TwoHistories : public testing::Test {
 protected:
  TwoHistories() { histories_.Bootstrap(kFirst); }

  void Apply(NodeId machine, Oracle::Token token) {
    pb::Command command;
    command.mutable_remove_node()->set_node_id(9);
    Replicas& replicas = histories_.Of(machine).replicas;
    command.set_time_ms(token);
    replicas.OnMembersImported(machine, {Entry::Normal(Id(1, 0), command.SerializeAsString())});
    replicas.history().AdvanceTo(Id(1, 0));
  }
  std::string Acknowledge(NodeId machine, Oracle::Token token) {
    histories_.End(token, histories_.Of(machine)).OnWriteDone(token, node::Outcome(), false);
    return Broken(verdict_);
  }

  Verdict verdict_;
  Probes probes_;
  io::World world_{1};
  Histories histories_{world_, [](const pb::Command& command) { return command.time_ms(); }, verdict_, probes_};
};

TEST_F(TwoHistories, EachKeepsItsOwnWrites) {
  const Oracle::Token one = histories_.Begin(true);
  const Oracle::Token other = histories_.Begin(true);
  Apply(kFirst, one);
  Apply(kSecond, other);
  EXPECT_EQ(Acknowledge(kFirst, one), "");
  EXPECT_EQ(Acknowledge(kSecond, other), "");
}

TEST_F(TwoHistories, AWriteMustNotTakeEffectInBoth) {
  const Oracle::Token token = histories_.Begin(true);
  Apply(kFirst, token);
  Apply(kSecond, token);
  EXPECT_EQ(Broken(verdict_), kClustersNeverMix.name);
}

TEST_F(TwoHistories, AClusterMustNotAcknowledgeWhatOnlyTheOtherHas) {
  const Oracle::Token token = histories_.Begin(true);
  Apply(kFirst, token);
  EXPECT_EQ(Acknowledge(kSecond, token), kAckedIsApplied.name);
}

TEST_F(TwoHistories, ALateAnswerIsCheckedAgainstTheClusterThatGaveIt) {
  Branch& second = histories_.Of(kFirst);
  const std::size_t epoch = histories_.Epoch(kFirst);
  const Oracle::Token token = histories_.Begin(true);
  Apply(kFirst, token);
  histories_.Assign(kFirst, histories_.main());
  EXPECT_EQ(&histories_.OfWrite(token, kFirst, epoch), &second);
}

TEST_F(TwoHistories, OnlyAMovedDirectoryMayFollowAFork) {
  histories_.Of(kFirst).parent = &histories_.main();
  histories_.Follow(kSecond, histories_.Of(kFirst), true);
  EXPECT_EQ(Broken(verdict_), "");
  histories_.Follow(NodeId(3), histories_.Of(kFirst), false);
  EXPECT_EQ(Broken(verdict_), kClustersNeverMix.name);
}

TEST_F(TwoHistories, NoDirectoryTakesItsDataIntoAnUnrelatedCluster) {
  histories_.Follow(kSecond, histories_.Of(kFirst), true);
  EXPECT_EQ(Broken(verdict_), kClustersNeverMix.name);
}

}  // namespace
}  // namespace metasrv::sim
