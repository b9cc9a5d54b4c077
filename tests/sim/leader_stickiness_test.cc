#include "sim/checkers/invariants/leader_stickiness.h"

#include <gtest/gtest.h>

#include "tests/sim/judge_support.h"

namespace metasrv::sim {
namespace {

Instant At(std::int64_t millis) { return Instant::FromMicros(millis * 1000); }

// The leader of term 3 has sent heartbeat round 7 to node 2 at 1000 ms. If node 2 responds, it must not vote for 180 ms
// from that time, which is its election timeout on a fast clock.
class AVoter : public testing::Test {
 protected:
  AVoter() {
    pb::PeerMessage message;
    message.set_to(2);
    message.mutable_append_request()->set_term(3);
    message.mutable_append_request()->set_round(7);
    checker_.OnSend({NodeId(1), NodeId(2)}, message, At(1000));
  }
  void Answer(std::uint64_t round, std::uint32_t promise_millis = 0) {
    pb::PeerMessage message;
    message.set_from(2);
    message.mutable_append_response()->set_term(3);
    message.mutable_append_response()->set_round(round);
    message.mutable_append_response()->set_promise_micros(promise_millis * 1000);
    checker_.OnSend({NodeId(2), NodeId(1)}, message, At(1050));
  }
  void TransferLeadership(std::uint64_t to) {
    pb::PeerMessage message;
    message.set_to(to);
    message.mutable_timeout_now()->set_term(3);
    checker_.OnSend({NodeId(1), NodeId(to)}, message, At(1055));
  }
  void CampaignAsSuccessor(std::uint64_t from) {
    pb::PeerMessage message;
    message.set_from(from);
    message.mutable_vote_request()->set_term(4);
    message.mutable_vote_request()->set_transfer(true);
    checker_.OnSend({NodeId(from), NodeId(2)}, message, At(1060));
  }
  std::string VoteAt(std::int64_t millis) {
    checker_.OnVote(NodeId(2), Term(4), At(millis), Duration::Millis(200));
    return Broken(verdict_);
  }

  Verdict verdict_;
  LeaderStickiness checker_{verdict_};
};

TEST_F(AVoter, MustNotVoteWithinATimeoutOfTheHeartbeatThatItAnswered) {
  Answer(7);
  EXPECT_EQ(VoteAt(1180), "");
  EXPECT_EQ(VoteAt(1179), kLeaderStickiness.name);
}

TEST_F(AVoter, MayVoteAfterAHeartbeatThatItHasNotAnswered) {
  Answer(6);
  EXPECT_EQ(VoteAt(1100), "");
}

TEST_F(AVoter, MayVoteAfterALeadershipTransfer) {
  Answer(7);
  TransferLeadership(3);
  CampaignAsSuccessor(3);
  EXPECT_EQ(VoteAt(1100), "");
}

TEST_F(AVoter, IsNotReleasedByACandidateThatFalselyClaimsATransfer) {
  TransferLeadership(3);
  CampaignAsSuccessor(4);
  EXPECT_EQ(Broken(verdict_), kLeaderStickiness.name);
}

TEST_F(AVoter, MayVoteAfterItsLeaderClosesTheConnection) {
  Answer(7);
  checker_.OnDisconnect(NodeId(2), NodeId(1), At(1060));
  EXPECT_EQ(VoteAt(1100), "");
}

TEST_F(AVoter, KeepsItsPromiseToALeaseAfterItsLeaderClosesTheConnection) {
  Answer(7, 100);
  checker_.OnDisconnect(NodeId(2), NodeId(1), At(1060));
  EXPECT_EQ(VoteAt(1090), "");
  EXPECT_EQ(VoteAt(1089), kLeaderStickiness.name);
}

TEST_F(AVoter, MustNotVoteAfterAnEarlierDisconnectOrThatOfAnotherPeer) {
  Answer(7);
  checker_.OnDisconnect(NodeId(2), NodeId(1), At(999));
  checker_.OnDisconnect(NodeId(2), NodeId(3), At(1060));
  EXPECT_EQ(VoteAt(1100), kLeaderStickiness.name);
}

TEST_F(AVoter, MayVoteAfterItsDiskIsReplaced) {
  Answer(7);
  checker_.Forget(NodeId(2));
  EXPECT_EQ(VoteAt(1100), "");
}

}  // namespace
}  // namespace metasrv::sim
