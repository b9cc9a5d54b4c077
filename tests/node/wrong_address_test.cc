// Tests how a node treats members that speak from, or answer at, another address than the recorded one.
#include <gtest/gtest.h>

#include <map>

#include "node/startup/wire.h"
#include "node/wire.h"
#include "tests/support/node_world.h"

namespace metasrv::node {
namespace {

// Node 1 leads a cluster of three voters.
class WrongAddress : public testing::Test {
 protected:
  WrongAddress() { world.GrowTo(3); }

  // Returns a message from the directory of node `id` to node 1, which names `address` as its origin. Raft ignores it.
  std::string MessageFrom(std::uint64_t id, const Endpoint& address) {
    const Raft& raft = world.node(id).raft();
    return MessageEncoder({NodeId(id), address, raft.incarnation(), raft.cluster()}).Encode(NodeId(1), VoteResponse{});
  }

  test::NodeWorld world;
};

TEST_F(WrongAddress, APollThatReachesAnotherNodeResolvesTheNameAgain) {
  world.Crash(3);
  world.network.aliases[world[3].endpoint] = world[1].endpoint;
  world.network.reconnected.clear();
  bool has_ended = false;
  world.node(2).AskMembers(ReportDetail::kBrief, [&](const auto& /*reports*/) { has_ended = true; });
  ASSERT_TRUE(world.RunUntil([&] { return has_ended; }));
  EXPECT_TRUE(world.network.reconnected.contains(world[3].endpoint));
}

TEST_F(WrongAddress, NoMessageGoesToASilentMembersAddressWhileAnotherMemberUsesIt) {
  const Endpoint address = world[3].endpoint;
  const std::string message = MessageFrom(2, address);
  world.Crash(2);
  world.Crash(3);
  world.loop.RunFor(Duration::Seconds(2));
  test::FakeTransport swapped(world.network, address);
  std::map<NodeId, int> received;
  swapped.Start([&](std::string_view bytes) { ++received[Decode(bytes).value().to]; },
                [](const std::string&, const io::Transport::Responder&) {});
  for (int i = 0; i < 50; ++i) {
    swapped.Send(world[1].endpoint, message);
    world.loop.RunFor(Duration::Millis(100));
    if (i == 0) received.clear();
  }
  EXPECT_GT(received[NodeId(2)], 0);
  EXPECT_EQ(received[NodeId(3)], 0);
}

// The leader validates a join against the recorded address, so only that address explains a refusal.
TEST_F(WrongAddress, AProbeLearnsTheRecordedAddressOfAVoterThatIsHeardElsewhere) {
  const Endpoint elsewhere{"elsewhere", 1};
  const std::string message = MessageFrom(3, elsewhere);
  world.Crash(3);
  world.loop.RunFor(Duration::Seconds(2));
  world[2].transport->Send(world[1].endpoint, message);
  world.loop.RunFor(Duration::Millis(2));
  lifecycle::ProbeRequest question;
  question.asker.node = NodeId(3);
  question.asker.address = elsewhere;
  pb::ForwardReply reply;
  world[2].transport->Call(
      world[1].endpoint, EncodeProbeRequest(question).SerializeAsString(), Duration::Seconds(1),
      [&](io::CallEnd /*end*/, const std::string& bytes) { EXPECT_TRUE(reply.ParseFromString(bytes)); });
  ASSERT_TRUE(world.RunUntil([&] { return reply.has_survey(); }));
  EXPECT_EQ(FromProto(reply.survey().voter_address()), world[3].endpoint);
}

}  // namespace
}  // namespace metasrv::node
