#include "sim/model/fault_model.h"

#include <gtest/gtest.h>

namespace metasrv::sim {
namespace {

constexpr NodeId kA(1), kB(2), kC(3), kD(4), kE(5), kCopyOfA(101), kCopyOfB(102);

Incarnation IdOf(NodeId machine) { return Incarnation((10 * machine.value()) + 1); }

// Returns a membership that records the directory id of each voter.
Membership MembershipWithIds(const std::vector<NodeSet>& configs, const NodeSet& learners = {}) {
  Membership membership{.configs = configs, .nodes = learners};
  for (const NodeSet& voters : configs) {
    membership.nodes = Union(membership.nodes, voters);
    for (const NodeId voter : voters) membership.identity.Record(voter, IdOf(voter));
  }
  return membership;
}

// Returns a situation in which every member has an intact directory and is configured to vote.
Situation Of(const std::vector<NodeSet>& configs, const NodeSet& learners = {}) {
  const Membership membership = MembershipWithIds(configs, learners);
  Situation situation{.memberships = {membership}, .directories = {}, .candidates = membership.nodes};
  for (const NodeId id : membership.nodes) situation.directories.push_back({id, id, {IdOf(id)}});
  return situation;
}

Situation Three() { return Of({{kA, kB, kC}}); }
Situation Pair() { return Of({{kA, kB}}); }

Directory& At(Situation& situation, NodeId node) { return situation.directories.at(node.value() - 1); }

Situation With(Situation situation, NodeId node, DirectoryHealth health) {
  At(situation, node).health = health;
  return situation;
}

Situation Moved(Situation situation, const NodeSet& nodes) {
  for (const NodeId node : nodes) At(situation, node).is_moved = true;
  return situation;
}

Situation Copied(Situation situation, NodeId node, NodeId machine) {
  situation.directories.push_back({machine, node, {IdOf(machine)}, DirectoryHealth::kSound, false, true, true});
  return situation;
}

bool Tolerates(const Situation& situation, Hazard hazard, const NodeSet& machines) {
  return !LimitOf(situation, hazard, machines);
}

bool MayLose(const Situation& situation, NodeId machine) { return Tolerates(situation, Hazard::kLoss, {machine}); }

TEST(FaultModel, AClusterSurvivesTheLossOfAMinority) {
  EXPECT_TRUE(MayLose(Three(), kA));
  EXPECT_TRUE(MayLose(With(Three(), kA, DirectoryHealth::kEmpty), kA));
  EXPECT_FALSE(MayLose(With(Three(), kB, DirectoryHealth::kEmpty), kA));
  EXPECT_TRUE(MayLose(With(Of({{kA, kB, kC, kD, kE}}), kB, DirectoryHealth::kEmpty), kA));
  EXPECT_FALSE(MayLose(Of({{kA}}), kA));
}

TEST(FaultModel, ARefilledDirectoryCountsOnlyOnceEveryMembershipRecordsIt) {
  Situation situation = Three();
  At(situation, kB).ids = {Incarnation(77)};
  situation.memberships.push_back(situation.memberships.front());
  situation.memberships.back().identity.Record(kB, Incarnation(77));
  EXPECT_FALSE(MayLose(situation, kA));
  situation.memberships.erase(situation.memberships.begin());
  EXPECT_TRUE(MayLose(situation, kA));
}

TEST(FaultModel, OnlyAnImportedDirectoryMayVoteWithoutARecordedId) {
  const Membership imported = UniformMembership({kA, kB});
  EXPECT_TRUE(HoldsVote({.machine = kA, .node = kA, .is_imported = true}, imported));
  EXPECT_FALSE(HoldsVote({.machine = kA, .node = kA, .ids = {IdOf(kA)}}, imported));
}

TEST(FaultModel, APairSurvivesOneLossUnlessItIsGrowing) {
  EXPECT_TRUE(MayLose(Pair(), kA));
  EXPECT_FALSE(MayLose(With(Pair(), kB, DirectoryHealth::kEmpty), kA));
  EXPECT_FALSE(MayLose(Of({{kA, kB}}, {kC}), kA));
  EXPECT_TRUE(MayLose(Of({{kA}, {kA, kB}}), kB));
  EXPECT_FALSE(MayLose(Of({{kA}, {kA, kB}}), kA));
}

TEST(FaultModel, AnOldDiskFromATwoVoterClusterMustNotReturnWhileTheOtherVoterIsEmpty) {
  Situation situation = Of({{kA, kB, kC, kD, kE}});
  At(situation, kA).old_partner = kB;
  EXPECT_TRUE(Tolerates(With(situation, kC, DirectoryHealth::kEmpty), Hazard::kOldDisk, {kA}));
  EXPECT_FALSE(Tolerates(With(situation, kB, DirectoryHealth::kEmpty), Hazard::kOldDisk, {kA}));
  At(situation, kA).partner = kB;
  EXPECT_FALSE(MayLose(situation, kB));
}

TEST(FaultModel, ALostLearnerMayStillBePromoted) {
  EXPECT_TRUE(MayLose(Of({{kA}}, {kB}), kB));
  EXPECT_FALSE(MayLose(With(Of({{kA, kB, kC}}, {kD}), kA, DirectoryHealth::kEmpty), kD));
  EXPECT_TRUE(MayLose(With(Of({{kA, kB, kC, kD}}, {kE}), kA, DirectoryHealth::kEmpty), kE));
}

TEST(FaultModel, ARemovalAndALossShareOneBudget) {
  EXPECT_TRUE(Tolerates(Three(), Hazard::kRemoval, {kA}));
  EXPECT_FALSE(Tolerates(With(Three(), kB, DirectoryHealth::kEmpty), Hazard::kRemoval, {kA}));
  Situation situation = Three();
  situation.leaving = {kA};
  EXPECT_FALSE(MayLose(situation, kB));
  EXPECT_TRUE(MayLose(situation, kA));
}

TEST(FaultModel, ACorruptLogMustBeSurvivableAfterEveryJoinThatIsStillToCome) {
  Situation situation = Pair();
  EXPECT_TRUE(Tolerates(situation, Hazard::kCorruptLog, {kB}));
  situation.candidates.push_back(kC);
  EXPECT_FALSE(Tolerates(situation, Hazard::kCorruptLog, {kB}));
  situation.memberships.clear();
  EXPECT_FALSE(Tolerates(situation, Hazard::kCorruptLog, {kA}));
}

TEST(FaultModel, ACorruptStateNeedsAQuorumOfTheOthers) {
  EXPECT_TRUE(Tolerates(Three(), Hazard::kCorruptState, {kA}));
  EXPECT_FALSE(Tolerates(Pair(), Hazard::kCorruptState, {kA}));
  EXPECT_FALSE(MayLose(With(Three(), kA, DirectoryHealth::kCorruptState), kB));
}

TEST(FaultModel, AnyDirectoriesMayMoveOrBeCopied) {
  for (const Hazard hazard : {Hazard::kMove, Hazard::kCopy}) {
    EXPECT_TRUE(Tolerates(Of({{kA}}), hazard, {kA}));
    EXPECT_TRUE(Tolerates(Pair(), hazard, {kA}));
    EXPECT_TRUE(Tolerates(Three(), hazard, {kA, kB, kC}));
    EXPECT_TRUE(Tolerates(With(Three(), kB, DirectoryHealth::kEmpty), hazard, {kA}));
  }
}

TEST(FaultModel, AMajorityMayMoveOnlyWhileNoCopyCanBeMistakenForAMovedVoter) {
  EXPECT_TRUE(Tolerates(Copied(Three(), kA, kCopyOfA), Hazard::kMove, {kB}));
  EXPECT_FALSE(Tolerates(Copied(Three(), kA, kCopyOfA), Hazard::kMove, {kB, kC}));
  EXPECT_FALSE(Tolerates(Moved(Three(), {kB, kC}), Hazard::kCopy, {kA}));
}

TEST(FaultModel, APossibleDirectoryReplacementCountsAsARemoval) {
  EXPECT_FALSE(MayLose(Moved(Three(), {kA}), kB));
  EXPECT_FALSE(MayLose(Copied(Three(), kA, kCopyOfA), kB));
  EXPECT_TRUE(MayLose(Copied(Three(), kA, kCopyOfA), kA));
}

TEST(FaultModel, RecoveryIsDemandedOfAMajorityThatNeedsNoOperator) {
  EXPECT_TRUE(MustRecoverOn(Three(), {kA, kB}));
  EXPECT_FALSE(MustRecoverOn(Three(), {kA}));
  EXPECT_FALSE(MustRecoverOn(Pair(), {kA}));
  EXPECT_FALSE(MustRecoverOn(Moved(Three(), {kA}), {kA, kB}));
  EXPECT_TRUE(MustRecoverOn(Moved(Three(), {kC}), {kA, kB}));
  EXPECT_FALSE(MustRecoverOn(Copied(Three(), kA, kCopyOfA), {kCopyOfA, kB}));
}

TEST(FaultModel, AForkContinuesTheClusterOnlyWithAMajorityOfItsOwnDirectories) {
  const Situation situation = Copied(Copied(Three(), kA, kCopyOfA), kB, kCopyOfB);
  Membership fork = MembershipWithIds({{kA, kB}});
  EXPECT_TRUE(IsContinuedBy(situation, fork));
  fork.identity.Record(kA, IdOf(kCopyOfA));
  EXPECT_FALSE(IsContinuedBy(situation, fork));
  fork.identity.Record(kB, IdOf(kCopyOfB));
  EXPECT_FALSE(IsContinuedBy(situation, fork));
}

}  // namespace
}  // namespace metasrv::sim
