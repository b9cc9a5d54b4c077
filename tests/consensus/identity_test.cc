// Which disks count: emptied, exchanged and lying ones (docs/decisions/0013).
#include "consensus/identity.h"

#include <gtest/gtest.h>

#include "tests/support/raft_cluster.h"

namespace metasrv::test {
namespace {

const NodeId kOne(1), kTwo(2), kThree(3);

Propose Write(std::uint64_t id, const std::string& payload) { return Propose{{{RequestId(id), payload}}}; }

RaftCluster Trio() {
  RaftCluster cluster;
  cluster.CreateRecorded({kOne, kTwo, kThree});
  cluster.Step(kOne, Campaign{});
  cluster.Stabilize();
  return cluster;
}

RaftCluster Pair() {
  RaftCluster cluster;
  cluster.CreateRecorded({kOne, kTwo});
  cluster.Step(kOne, Campaign{});
  cluster.Stabilize();
  return cluster;
}

void LetTimePass(RaftCluster& cluster, int rounds = 30) {
  for (int i = 0; i < rounds; ++i) {
    cluster.Advance(Duration::Millis(200));
    cluster.Stabilize();
  }
}

LogIndex CommitOf(const RaftCluster& cluster, NodeId id) { return cluster.raft(id).status().commit_end; }

TEST(Counts, RecordedDiskAloneWhereOneIsRecordedAndNoEmptyOneWhereNoneIs) {
  const Incarnation founder = MakeIncarnation(7, false);
  const Incarnation joiner = MakeIncarnation(6, true);
  EXPECT_TRUE(Counts(founder, founder));
  EXPECT_FALSE(Counts(founder, joiner));
  EXPECT_FALSE(Counts(founder, Incarnation()));
  EXPECT_TRUE(Counts(Incarnation(), founder));
  EXPECT_FALSE(Counts(Incarnation(), joiner));
}

TEST(MakeIncarnation, IsNeverZeroAndTellsWhetherTheDiskStartedEmpty) {
  for (const std::uint64_t random : {0, 1, 2, 3}) {
    for (const bool empty : {false, true}) {
      EXPECT_NE(MakeIncarnation(random, empty), Incarnation());
      EXPECT_EQ(StartedEmpty(MakeIncarnation(random, empty)), empty);
    }
  }
}

// NATS 7038: an emptied voter must not elect a node that misses committed entries.
TEST(WipedVoter, DoesNotElectAStaleNode) {
  RaftCluster cluster = Trio();
  cluster.Isolate(kThree);
  cluster.Step(kOne, Write(1, "a"));  // committed on 1 and 2
  cluster.Stabilize();
  ASSERT_EQ(cluster.applied(kOne), (std::vector<std::string>{"a"}));
  cluster.Wipe(kTwo);
  cluster.Crash(kOne);
  cluster.Heal();
  LetTimePass(cluster);
  EXPECT_EQ(cluster.leader(), std::nullopt);
  cluster.Restart(kOne);
  LetTimePass(cluster);
  EXPECT_EQ(cluster.leader(), kOne);
  EXPECT_EQ(cluster.applied(kThree), (std::vector<std::string>{"a"}));
}

TEST(WipedVoter, DoesNotElectAnybodyWhereNothingIsRecorded) {
  RaftCluster cluster;
  cluster.CreateImported({kOne, kTwo, kThree});
  cluster.Crash(kOne);
  cluster.Wipe(kTwo);
  LetTimePass(cluster);
  EXPECT_EQ(cluster.leader(), std::nullopt);
}

TEST(WipedVoter, FollowsItsLeaderAlthoughAnotherOneHasReachedItInTheSameTerm) {
  RaftCluster cluster = Trio();
  cluster.Step(kOne, Write(1, "a"));
  cluster.Stabilize();
  cluster.Isolate(kThree);
  cluster.Wipe(kThree);
  const AppendRequest foreign{cluster.raft(kOne).term(), std::nullopt, {}, LogIndex(0)};
  cluster.Step(kThree, Received{NodeId(9), foreign});
  cluster.Heal();
  LetTimePass(cluster);
  EXPECT_EQ(cluster.raft(kThree).leader(), cluster.leader());
  EXPECT_NE(cluster.leader(), std::nullopt);
}

TEST(Voter, LeavesATermThatHasTwoLeaders) {
  RaftCluster cluster = Trio();
  cluster.Step(kOne, Write(1, "a"));
  cluster.Stabilize();
  const Term term = cluster.raft(kOne).term();
  cluster.Step(kThree, Received{kTwo, AppendRequest{term, std::nullopt, {}, LogIndex(0)}});
  LetTimePass(cluster);
  ASSERT_NE(cluster.leader(), std::nullopt);
  EXPECT_GT(cluster.raft(*cluster.leader()).term(), term);
}

TEST(WipedVoter, DoesNotCampaign) {
  RaftCluster cluster = Trio();
  cluster.Wipe(kTwo);
  LetTimePass(cluster, 3);
  cluster.Step(kTwo, Campaign{});
  EXPECT_NE(cluster.raft(kTwo).status().role, RoleName::kCandidate);
}

TEST(WipedVoter, ItsAcknowledgementsCommitNothingAndKeepNobodyInOffice) {
  RaftCluster cluster = Trio();
  cluster.Wipe(kTwo);
  cluster.Isolate(kThree);
  const LogIndex before = CommitOf(cluster, kOne);
  cluster.Step(kOne, Write(1, "a"));
  cluster.Step(kOne, Read{RequestId(2)});
  cluster.Stabilize();
  EXPECT_EQ(CommitOf(cluster, kOne), before);
  LetTimePass(cluster);
  EXPECT_EQ(cluster.leader(), std::nullopt);
  EXPECT_EQ(cluster.TakeAnswers().back(), "1: read 2 failed");
}

TEST(WipedVoter, IsToldThatItHasToBeRemovedFirstAndCountsAgainAfterRemovalAndJoin) {
  RaftCluster cluster = Trio();
  cluster.Step(kOne, Write(1, "a"));
  cluster.Stabilize();
  cluster.Wipe(kThree);
  LetTimePass(cluster, 4);  // the new disk has answered
  cluster.Join(kOne, kThree, RequestId(2));
  EXPECT_EQ(cluster.TakeAnswers().back(), "1: change 2 other disk");
  cluster.Step(kOne, ChangeMembership{.id = RequestId(3), .node = kThree, .goal = MembershipGoal::kAbsent});
  cluster.Stabilize();
  cluster.Join(kOne, kThree, RequestId(4));
  LetTimePass(cluster, 5);
  EXPECT_EQ(cluster.TakeAnswers().back(), "1: change 4 done");
  EXPECT_EQ(cluster.applied(kThree), (std::vector<std::string>{"a"}));
  const Membership membership = cluster.raft(kTwo).status().membership;
  EXPECT_TRUE(membership.IsVoter(kThree));
  EXPECT_EQ(membership.identity.Recorded(kThree), cluster.disk(kThree).incarnation);
  // ... and counts: with 1 dead, 2 and 3 go on.
  cluster.Crash(kOne);
  LetTimePass(cluster);
  EXPECT_TRUE(cluster.leader().has_value());
}

TEST(WipedVoter, OfAPairIsRecordedInOneStepOnceItIsFilled) {
  RaftCluster cluster = Pair();
  cluster.Step(kOne, Write(1, "a"));
  cluster.Stabilize();
  cluster.Wipe(kTwo);
  LetTimePass(cluster);
  ASSERT_EQ(cluster.leader(), kOne);  // whose vote for itself is in every quorum
  cluster.Step(kOne, Write(2, "b"));
  cluster.Stabilize();
  EXPECT_EQ(cluster.applied(kOne), (std::vector<std::string>{"a"}));
  cluster.Join(kOne, kTwo, RequestId(3));
  LetTimePass(cluster, 5);
  EXPECT_EQ(cluster.TakeAnswers().back(), "1: change 3 done");
  EXPECT_EQ(cluster.applied(kTwo), (std::vector<std::string>{"a", "b"}));
  EXPECT_EQ(cluster.raft(kTwo).status().membership.identity.Recorded(kTwo), cluster.disk(kTwo).incarnation);
}

TEST(WipedVoter, IsNotRefusedByWhatTheLeaderSaidBeforeItCountedAgain) {
  RaftCluster cluster = Pair();
  const auto to_two = [](NodeId, NodeId to) { return to == kTwo; };
  cluster.Step(kOne, Write(1, "a"));
  cluster.Copy(to_two);
  cluster.Stabilize();
  cluster.Wipe(kTwo);
  LetTimePass(cluster);
  cluster.Join(kOne, kTwo, RequestId(2));
  LetTimePass(cluster, 5);
  ASSERT_EQ(cluster.TakeAnswers().back(), "1: change 2 done");
  cluster.Replay();
  ASSERT_FALSE(cluster.Deliver(to_two).empty());
  EXPECT_FALSE(cluster.raft(kTwo).core().disk_refused());
}

TEST(WipedVoter, OfAPairIsRecordedAlsoByALeaderThatCouldNotCommitAnythingYet) {
  RaftCluster cluster = Pair();
  cluster.Crash(kOne);
  cluster.Wipe(kTwo);
  cluster.Restart(kOne);
  LetTimePass(cluster);
  ASSERT_EQ(cluster.leader(), kOne);
  cluster.Join(kOne, kTwo, RequestId(1));
  LetTimePass(cluster, 5);
  EXPECT_EQ(cluster.TakeAnswers().back(), "1: change 1 done");
}

TEST(WipedVoter, OfAPairWaitsWhileLeadershipIsHandedOver) {
  RaftCluster cluster = Pair();
  cluster.Wipe(kTwo);
  LetTimePass(cluster);
  cluster.Step(kOne, TransferLeadership{.id = RequestId(1), .to = kTwo});
  cluster.Join(kOne, kTwo, RequestId(2));
  EXPECT_EQ(cluster.TakeAnswers().back(), "1: change 2 in progress");
  LetTimePass(cluster);
  cluster.Join(kOne, kTwo, RequestId(3));
  LetTimePass(cluster, 5);
  EXPECT_EQ(cluster.TakeAnswers().back(), "1: change 3 done");
}

// One voter becomes two, or two become one, and the second disk is lost before the joint configuration is committed:
// neither this one nor the next can go on without it.
TEST(WipedVoter, OfAPairInTheMakingIsRecordedInOneStep) {
  for (const bool leaves : {false, true}) {
    RaftCluster cluster;
    cluster.CreateRecorded(leaves ? NodeSet{kOne, kTwo} : NodeSet{kOne});
    if (!leaves) {
      cluster.CreateEmpty(kTwo);
      cluster.Wipe(kTwo);
    }
    cluster.Step(kOne, Campaign{});
    cluster.Stabilize();
    cluster.Step(kOne, Write(1, "a"));
    cluster.Stabilize();
    (void)cluster.TakeAnswers();
    const auto goal = leaves ? MembershipGoal::kAbsent : MembershipGoal::kVoter;
    cluster.Step(kOne, ChangeMembership{.id = RequestId(2), .node = kTwo, .goal = goal});
    while (!cluster.raft(kOne).status().membership.IsJoint()) {
      cluster.Deliver([](NodeId, NodeId) { return true; });
    }
    cluster.Wipe(kTwo);
    LetTimePass(cluster);
    ASSERT_TRUE(cluster.raft(kOne).status().membership.IsJoint());
    ASSERT_EQ(cluster.leader(), kOne);
    cluster.Join(kOne, kTwo, RequestId(3));
    LetTimePass(cluster, 5);
    EXPECT_EQ(cluster.TakeAnswers(), (std::vector<std::string>{"1: change 3 done", "1: change 2 done"}));
    EXPECT_EQ(cluster.raft(kOne).status().membership, UniformMembership(leaves ? NodeSet{kOne} : NodeSet{kOne, kTwo}));
    EXPECT_EQ(cluster.applied(kTwo), (std::vector<std::string>{"a"}));
  }
}

TEST(WipedVoter, OfAPairCanNotBeElectedItself) {
  RaftCluster cluster = Pair();
  cluster.Wipe(kTwo);
  cluster.Crash(kOne);
  LetTimePass(cluster);
  EXPECT_EQ(cluster.leader(), std::nullopt);
}

// The request of a disk that is gone again must not displace the one that counts, which lives.
TEST(WipedVoter, LateRequestOfADiskThatDoesNotAnswerChangesNothing) {
  for (RaftCluster cluster : {Pair(), Trio()}) {
    const Incarnation gone = MakeIncarnation(99, true);
    LetTimePass(cluster, 2);
    const auto last = cluster.raft(kOne).status().last;
    cluster.Step(kOne,
                 ChangeMembership{.id = RequestId(7), .node = kTwo, .goal = MembershipGoal::kVoter, .disk = gone});
    EXPECT_EQ(cluster.TakeAnswers().back(), "1: change 7 silent disk");
    cluster.Step(kOne,
                 ChangeMembership{.id = RequestId(8), .node = kOne, .goal = MembershipGoal::kVoter, .disk = gone});
    EXPECT_EQ(cluster.TakeAnswers().back(), "1: change 8 silent disk");
    LetTimePass(cluster, 2);
    EXPECT_EQ(cluster.raft(kOne).status().last, last);
    EXPECT_EQ(cluster.raft(kOne).status().membership.identity.Recorded(kTwo), cluster.disk(kTwo).incarnation);
  }
}

TEST(WipedLearner, IsFilledAgainBySameLeader) {
  RaftCluster cluster = Trio();
  cluster.CreateEmpty(NodeId(4));
  cluster.disk(NodeId(4)).incarnation = MakeIncarnation(44, true);
  cluster.Crash(NodeId(4));
  cluster.Restart(NodeId(4));
  cluster.Step(kOne, ChangeMembership{.id = RequestId(1), .node = NodeId(4), .goal = MembershipGoal::kLearner});
  cluster.Step(kOne, Write(2, "a"));
  LetTimePass(cluster, 3);
  ASSERT_EQ(cluster.applied(NodeId(4)), (std::vector<std::string>{"a"}));
  cluster.Wipe(NodeId(4));
  LetTimePass(cluster, 5);
  EXPECT_EQ(cluster.applied(NodeId(4)), (std::vector<std::string>{"a"}));
}

TEST(WipedLearner, IsNotForgottenForALateAnswerOfTheDiskBefore) {
  const NodeId four(4);
  RaftCluster cluster = Trio();
  cluster.CreateEmpty(four);
  cluster.disk(four).incarnation = MakeIncarnation(44, true);
  cluster.Crash(four);
  cluster.Restart(four);
  cluster.Step(kOne, ChangeMembership{.id = RequestId(1), .node = four, .goal = MembershipGoal::kLearner});
  cluster.Step(kOne, Write(2, "a"));
  LetTimePass(cluster, 3);
  cluster.Advance(Duration::Millis(200));
  cluster.Deliver([&](NodeId, NodeId to) { return to == four; });
  cluster.Persist(four);
  cluster.Copy([&](NodeId from, NodeId) { return from == four; });
  cluster.Stabilize();
  cluster.Wipe(four);
  LetTimePass(cluster, 5);
  const auto matched = [&] {
    return std::get<Leader>(cluster.raft(kOne).core().role()).tracker.Find(four)->match_end();
  };
  const LogIndex before = matched();
  ASSERT_EQ(before, cluster.raft(kOne).core().log().end());
  cluster.Replay();
  cluster.Deliver([&](NodeId from, NodeId) { return from == four; });
  EXPECT_EQ(matched(), before);
}

// Node 3 joins again with an empty disk. Returns the one that was taken out.
Disk ReplaceThirdDisk(RaftCluster& cluster) {
  Disk old = cluster.Wipe(kThree);
  cluster.Step(kOne, ChangeMembership{.id = RequestId(1), .node = kThree, .goal = MembershipGoal::kAbsent});
  cluster.Stabilize();
  cluster.Join(kOne, kThree, RequestId(2));
  LetTimePass(cluster, 5);
  EXPECT_EQ(cluster.TakeAnswers().back(), "1: change 2 done");
  return old;
}

TEST(OldDisk, ThatCameBackIsRefusedAndToldSo) {
  RaftCluster cluster = Trio();
  Disk old = ReplaceThirdDisk(cluster);
  cluster.PutDisk(kThree, std::move(old));
  LetTimePass(cluster);
  EXPECT_TRUE(cluster.raft(kThree).core().disk_refused());
  EXPECT_NE(cluster.leader(), kThree);
  cluster.Crash(kTwo);
  const LogIndex before = CommitOf(cluster, kOne);
  LetTimePass(cluster);
  EXPECT_EQ(cluster.leader(), std::nullopt);
  EXPECT_EQ(CommitOf(cluster, kOne), before);
}

TEST(OldDisk, IsNotElectedByLateVotesForTheDiskThatReplacedIt) {
  RaftCluster cluster = Trio();
  Disk old = ReplaceThirdDisk(cluster);
  const auto to_three = [](NodeId, NodeId to) { return to == kThree; };
  cluster.Step(kOne, Write(3, "a"));
  cluster.Step(kOne, TransferLeadership{.id = RequestId(4), .to = kThree});
  while (cluster.leader() != kThree) {
    cluster.Copy(to_three);
    ASSERT_FALSE(cluster.Deliver([](NodeId, NodeId) { return true; }).empty());
  }
  cluster.Stabilize();
  cluster.PutDisk(kThree, std::move(old));
  cluster.Replay();  // the hand-over, and then the votes
  cluster.Deliver(to_three);
  EXPECT_EQ(cluster.raft(kThree).status().role, RoleName::kCandidate);
  LetTimePass(cluster, 100);  // the coarse clock makes split votes likely
  EXPECT_NE(cluster.leader().value_or(kThree), kThree);
  EXPECT_EQ(cluster.applied(kTwo), (std::vector<std::string>{"a"}));
}

TEST(OldDisk, OfAPairIsNotElectedAfterBothDisksWereReplaced) {
  RaftCluster cluster = Pair();
  Disk old = cluster.Wipe(kTwo);
  LetTimePass(cluster);
  cluster.Join(kOne, kTwo, RequestId(1));
  LetTimePass(cluster, 5);
  cluster.Wipe(kOne);
  LetTimePass(cluster);
  cluster.Join(kTwo, kOne, RequestId(2));
  LetTimePass(cluster, 5);
  ASSERT_EQ(cluster.TakeAnswers().back(), "2: change 2 done");
  cluster.Step(kOne, DiskHealth{DiskLevel::kStalled});  // so that only the old disk campaigns
  cluster.PutDisk(kTwo, std::move(old));
  LetTimePass(cluster);
  EXPECT_EQ(cluster.leader(), std::nullopt);
  cluster.Step(kOne, DiskHealth{DiskLevel::kOk});
  LetTimePass(cluster);
  EXPECT_EQ(cluster.leader(), kOne);
}

// NuRaft 185, braft 292: a disk that lost what it had reported as stored.
TEST(LyingDisk, ThatLostItsTailIsFoundOutAndFilledAgainBySameLeader) {
  RaftCluster cluster = Trio();
  for (std::uint64_t i = 1; i <= 3; ++i) cluster.Step(kOne, Write(i, "w" + std::to_string(i)));
  cluster.Stabilize();
  Disk lying = cluster.disk(kThree);
  cluster.Crash(kThree);
  lying.log.resize(2);
  lying.state = {};
  lying.payloads.clear();
  cluster.PutDisk(kThree, std::move(lying));
  LetTimePass(cluster, 10);
  EXPECT_EQ(cluster.applied(kThree), (std::vector<std::string>{"w1", "w2", "w3"}));
  EXPECT_EQ(cluster.leader(), kOne);
}

// An image of a virtual machine is put back, while an answer from before is still on its way.
TEST(LyingDisk, IsNotCountedAgainByWhatItSaidBeforeItsLoss) {
  RaftCluster cluster = Trio();
  const auto of_three = [](NodeId from, NodeId) { return from == kThree; };
  const auto to_three = [](NodeId, NodeId to) { return to == kThree; };
  const auto matched = [&] {
    return std::get<Leader>(cluster.raft(kOne).core().role()).tracker.Find(kThree)->match_end();
  };
  Disk image = cluster.disk(kThree);
  cluster.Step(kOne, Write(1, "w"));
  cluster.Deliver(to_three);
  cluster.Copy(of_three);
  cluster.Stabilize();
  ASSERT_EQ(matched(), cluster.raft(kOne).core().log().end());
  cluster.Crash(kThree);
  cluster.PutDisk(kThree, std::move(image));
  while (matched() != LogIndex(0)) {
    cluster.Advance(Duration::Millis(50));
    cluster.Deliver(to_three);
    cluster.Deliver(of_three);
  }
  cluster.Replay();
  cluster.Deliver(of_three);
  EXPECT_EQ(matched(), LogIndex(0));
  LetTimePass(cluster, 10);
  EXPECT_EQ(cluster.applied(kThree), (std::vector<std::string>{"w"}));
}

TEST(Import, IsRecordedInOneEntryOnceEverybodyWasHeard) {
  RaftCluster cluster;
  cluster.options().cluster = ClusterId(7);
  cluster.CreateImported({kOne, kTwo, kThree});
  cluster.Step(kOne, Campaign{});
  cluster.Stabilize();
  EXPECT_EQ(cluster.raft(kOne).status().last->index, LogIndex(1));
  LetTimePass(cluster);
  EXPECT_EQ(cluster.raft(kOne).status().last->index, LogIndex(2));
  const Membership membership = cluster.raft(kThree).status().membership;
  EXPECT_EQ(membership, UniformMembership({kOne, kTwo, kThree}));
  for (NodeId id : {kOne, kTwo, kThree}) {
    EXPECT_EQ(membership.identity.Recorded(id), cluster.disk(id).incarnation);
  }
  EXPECT_EQ(membership.identity.cluster, ClusterId(7));
}

TEST(Import, IsRecordedForTheOthersWhenOneStaysSilent) {
  RaftCluster cluster;
  cluster.CreateImported({kOne, kTwo, kThree});
  cluster.Crash(kThree);
  cluster.Step(kOne, Campaign{});
  LetTimePass(cluster, 20);
  EXPECT_EQ(cluster.raft(kOne).status().membership.identity.Recorded(kTwo), Incarnation());
  LetTimePass(cluster, 60);
  EXPECT_EQ(cluster.raft(kOne).status().membership.identity.Recorded(kTwo), cluster.disk(kTwo).incarnation);
  EXPECT_EQ(cluster.raft(kOne).status().membership.identity.Recorded(kThree), Incarnation());
}

TEST(Import, OfASingleNodeWritesNothingByItself) {
  RaftCluster cluster;
  cluster.CreateImported({kOne});
  cluster.Advance(Duration::Micros(0));
  LetTimePass(cluster, 100);
  EXPECT_EQ(cluster.raft(kOne).status().last->index, LogIndex(1));  // the blank entry
}

}  // namespace
}  // namespace metasrv::test
