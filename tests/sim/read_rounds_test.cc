#include "sim/checkers/invariants/read_rounds.h"

#include <gtest/gtest.h>

#include "tests/sim/judge_support.h"

namespace metasrv::sim {
namespace {

// The directory id that the membership records for node 2, and the id that node 2 has after a wipe.
constexpr Incarnation kRecorded(101), kEmptied(103);

// Node 1 leads three voters, and exchanges heartbeat rounds with node 2.
class ARead : public testing::Test {
 protected:
  void Send(std::uint64_t round, std::int64_t micros = 0) {
    pb::PeerMessage message;
    message.set_from(1);
    message.mutable_append_request()->set_round(round);
    checker_.OnSend({NodeId(1), NodeId(2)}, message, Instant::FromMicros(micros));
  }
  void Answer(std::uint64_t round, Incarnation disk, std::int64_t promise_micros = 50) {
    pb::PeerMessage message;
    message.set_from(2);
    message.set_to(1);
    message.set_incarnation(disk.value());
    message.mutable_append_response()->set_round(round);
    message.mutable_append_response()->set_promise_micros(promise_micros);
    checker_.OnSend({NodeId(2), NodeId(1)}, message, Instant());
  }
  static Membership Trio() {
    Membership trio = UniformMembership({NodeId(1), NodeId(2), NodeId(3)});
    trio.identity.Record(NodeId(2), kRecorded);
    return trio;
  }
  std::string Serve(std::uint64_t asked) {
    checker_.OnServed(NodeId(1), NodeId(1), asked, Trio());
    return Broken(verdict_);
  }
  std::string ServeUnderLease(std::int64_t micros) {
    checker_.OnLeaseRead(NodeId(1), NodeId(1), Instant::FromMicros(micros), Trio());
    return Broken(verdict_);
  }

  Verdict verdict_;
  ReadRounds checker_{verdict_};
};

TEST_F(ARead, IsConfirmedOnlyByARoundSentAfterItArrived) {
  const std::uint64_t before = checker_.now();
  Send(1);
  const std::uint64_t after = checker_.now();
  Answer(1, kRecorded);
  EXPECT_EQ(Serve(before), "");
  EXPECT_EQ(Serve(after), kReadsWaitForTheirRound.name);
}

TEST_F(ARead, UnderALeaseIsConfirmedUntilThePromiseForTheAnsweredRoundExpires) {
  Send(1, 100);
  Send(2, 200);
  Answer(2, kRecorded);
  Send(3, 240);
  EXPECT_EQ(ServeUnderLease(249), "");
  EXPECT_EQ(ServeUnderLease(250), kReadsWaitForTheirRound.name);
}

TEST_F(ARead, UnderALeaseOutlastsALaterAnswerThatPromisesLess) {
  Send(1, 100);
  Answer(1, kRecorded);
  Send(2, 110);
  Answer(2, kRecorded, /*promise_micros=*/0);
  EXPECT_EQ(ServeUnderLease(149), "");
  EXPECT_EQ(ServeUnderLease(150), kReadsWaitForTheirRound.name);
}

TEST_F(ARead, IsNotConfirmedByAVoterWithAnUnrecordedDirectoryId) {
  const std::uint64_t asked = checker_.now();
  Send(1);
  Answer(1, kEmptied);
  EXPECT_EQ(Serve(asked), kReadsWaitForTheirRound.name);
}

}  // namespace
}  // namespace metasrv::sim
