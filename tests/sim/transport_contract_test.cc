#include "sim/checkers/invariants/transport_contract.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace metasrv::sim {
namespace {

class TransportContractTest : public testing::Test {
 protected:
  // Sends `count` messages of 100 bytes, and then delivers the messages with the ids in `arrivals` on `stream_`.
  void Carry(int count, const std::vector<TransportContract::Id>& arrivals) {
    while (count-- > 0) contract_.OnMessageSent(link_, BytesOf(contract_.next_id()));
    for (const auto id : arrivals) contract_.OnMessageArrived(id, BytesOf(id), stream_);
  }
  static std::string BytesOf(TransportContract::Id id) { return std::string(100, static_cast<char>(id)); }
  [[nodiscard]] std::string Broken() const { return verdict_.failed() ? verdict_.failure()->property.name : ""; }

  Verdict verdict_;
  TransportContract contract_{400, 100, verdict_};
  const TransportContract::Link link_ = contract_.AddLink();
  TransportContract::Stream stream_ = 1;
};

TEST_F(TransportContractTest, MessagesMayBeLostWithTheirStream) {
  Carry(4, {1, 2});
  stream_ = 2;
  Carry(0, {4});
  EXPECT_EQ(Broken(), "");
}

TEST_F(TransportContractTest, AFullQueueMayDropMessages) {
  Carry(6, {1, 2, 3, 4});
  Carry(1, {7});
  EXPECT_EQ(Broken(), "");
}

TEST_F(TransportContractTest, AGapInAStreamIsFound) {
  Carry(3, {1, 3});
  EXPECT_EQ(Broken(), kStreamsKeepOrder.name);
}

TEST_F(TransportContractTest, ReorderingIsFound) {
  Carry(2, {2, 1});
  EXPECT_EQ(Broken(), kStreamsKeepOrder.name);
}

TEST_F(TransportContractTest, ADuplicateIsFound) {
  Carry(1, {1, 1});
  EXPECT_EQ(Broken(), kDeliveredAsSent.name);
}

TEST_F(TransportContractTest, InventedAndCorruptMessagesAreFound) {
  Carry(1, {});
  EXPECT_FALSE(contract_.OnMessageArrived(2, BytesOf(2), stream_));
  EXPECT_FALSE(contract_.OnMessageArrived(1, BytesOf(1) + "x", stream_));
  EXPECT_EQ(Broken(), kDeliveredAsSent.name);
}

TEST_F(TransportContractTest, AQueueWithoutALimitIsFound) {
  Carry(1, {1});
  Carry(8, {2, 3, 4, 5, 6, 7, 8, 9});
  EXPECT_EQ(Broken(), kQueuesAreBounded.name);
}

TEST_F(TransportContractTest, AMessageOfADrainedStreamIsNotQueuedBehindThoseOfTheNextStream) {
  Carry(1, {1});
  Carry(1, {});
  stream_ = 2;
  for (TransportContract::Id id = 3; id <= 10; ++id) Carry(1, {id});
  stream_ = 1;
  Carry(0, {2});
  EXPECT_EQ(Broken(), "");
}

TEST_F(TransportContractTest, ACallGetsItsOwnReplyOnly) {
  for (const TransportContract::Id id : {1, 2}) {
    contract_.OnCallSent("question");
    EXPECT_TRUE(contract_.OnRequestArrived(id, "question"));
    contract_.OnReplySent(id, BytesOf(id));
  }
  EXPECT_TRUE(contract_.OnCallEnded(1, io::CallEnd::kAnswered, BytesOf(1)));
  contract_.OnCallDue(1);
  EXPECT_EQ(Broken(), "");
  EXPECT_FALSE(contract_.OnCallEnded(2, io::CallEnd::kAnswered, BytesOf(1)));
}

TEST_F(TransportContractTest, ACallReportedAsNotSentMustNeverArrive) {
  contract_.OnCallSent("early");
  contract_.OnCallSent("late");
  EXPECT_TRUE(contract_.OnRequestArrived(1, "early"));
  EXPECT_FALSE(contract_.OnCallEnded(1, io::CallEnd::kNotReached, ""));
  EXPECT_TRUE(contract_.OnCallEnded(2, io::CallEnd::kNobody, ""));
  EXPECT_FALSE(contract_.OnRequestArrived(2, "late"));
  EXPECT_EQ(Broken(), kCallsEndTruly.name);
}

TEST_F(TransportContractTest, ACallEndsOnceAndInTime) {
  contract_.OnCallSent("question");
  contract_.OnCallDue(1);
  EXPECT_EQ(Broken(), kCallsEndTruly.name);
  EXPECT_TRUE(contract_.OnCallEnded(1, io::CallEnd::kUnanswered, ""));
  EXPECT_FALSE(contract_.OnCallEnded(1, io::CallEnd::kUnanswered, ""));
}

}  // namespace
}  // namespace metasrv::sim
