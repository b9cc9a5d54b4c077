#include "sim/checkers/invariants/loyalty.h"

#include <gtest/gtest.h>

#include "tests/sim/judge_support.h"

namespace metasrv::sim {
namespace {

Instant At(std::int64_t millis) { return Instant::FromMicros(millis * 1000); }

// The leader of term 3 has sent round 7 to node 2 at 1000 ms. An answer binds for 200 ms.
class AVoter : public testing::Test {
 protected:
  AVoter() {
    pb::PeerMessage message;
    message.set_to(2);
    message.mutable_append_request()->set_term(3);
    message.mutable_append_request()->set_round(7);
    judge_.OnSend({NodeId(1), NodeId(2)}, message, At(1000));
  }
  void Answer(std::uint64_t round) {
    pb::PeerMessage message;
    message.set_from(2);
    message.mutable_append_response()->set_term(3);
    message.mutable_append_response()->set_round(round);
    judge_.OnSend({NodeId(2), NodeId(1)}, message, At(1050));
  }
  void HandOver(std::uint64_t to) {
    pb::PeerMessage message;
    message.set_to(to);
    message.mutable_timeout_now()->set_term(3);
    judge_.OnSend({NodeId(1), NodeId(to)}, message, At(1055));
  }
  void CampaignAsSuccessor(std::uint64_t from) {
    pb::PeerMessage message;
    message.set_from(from);
    message.mutable_vote_request()->set_term(4);
    message.mutable_vote_request()->set_transfer(true);
    judge_.OnSend({NodeId(from), NodeId(2)}, message, At(1060));
  }
  std::string VoteAt(std::int64_t millis) {
    judge_.OnVote(NodeId(2), Term(4), At(millis), Duration::Millis(200));
    return Broken(verdict_);
  }

  Verdict verdict_;
  LeaderStickiness judge_{verdict_};
};

TEST_F(AVoter, IsBoundFromWhenTheLeaderAsked) {
  Answer(7);
  EXPECT_EQ(VoteAt(1200), "");
  EXPECT_EQ(VoteAt(1199), kLeaderStickiness.name);
}

TEST_F(AVoter, IsNotBoundByARoundThatItHasNotAnswered) {
  Answer(6);
  EXPECT_EQ(VoteAt(1100), "");
}

TEST_F(AVoter, IsFreeWhenTheLeaderHandsOver) {
  Answer(7);
  HandOver(3);
  CampaignAsSuccessor(3);
  EXPECT_EQ(VoteAt(1100), "");
}

TEST_F(AVoter, IsNotFreedByACandidateThatNobodyHasHandedOverTo) {
  HandOver(3);
  CampaignAsSuccessor(4);
  EXPECT_EQ(Broken(verdict_), kLeaderStickiness.name);
}

TEST_F(AVoter, IsFreeWhenItsLeaderClosesTheConnection) {
  Answer(7);
  judge_.OnDisconnect(NodeId(2), NodeId(1), At(1060));
  EXPECT_EQ(VoteAt(1100), "");
}

TEST_F(AVoter, IsNotFreedByAnEarlierDisconnectOrThatOfAnotherPeer) {
  Answer(7);
  judge_.OnDisconnect(NodeId(2), NodeId(1), At(999));
  judge_.OnDisconnect(NodeId(2), NodeId(3), At(1060));
  EXPECT_EQ(VoteAt(1100), kLeaderStickiness.name);
}

TEST_F(AVoter, IsFreeWithAnotherDisk) {
  Answer(7);
  judge_.Forget(NodeId(2));
  EXPECT_EQ(VoteAt(1100), "");
}

}  // namespace
}  // namespace metasrv::sim
