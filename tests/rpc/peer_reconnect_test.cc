// Tests, in virtual time, when a node gives up a connection to a peer and how it reconnects.
#include <gtest/gtest.h>

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "io/sim/sim_clock.h"
#include "io/sim/sim_loop.h"
#include "io/sim/sim_streams.h"
#include "net/server_session.h"
#include "rpc/peer_transport.h"
#include "rpc/port.h"
#include "tests/rpc/slow_stream.h"
#include "tests/support/refusing_methods.h"

namespace metasrv::test {
namespace {

const Endpoint kName{.host = "peer", .port = 28004};

// One process with a transport and a port. As a dialer, it resolves every name to `resolves_to`.
class Process final : public io::Dialer {
 public:
  Process(io::World& world, io::SimStreams& streams, NodeId node)
      : id(node),
        address{.host = "10.0.0." + std::to_string(node.value()), .port = 28004},
        streams_(streams),
        actor_(world.StartLife(node)),
        clock_(world),
        loop_(world, clock_, actor_),
        transport(Options(), {this}, loop_, clock_) {
    transport.AddTo(methods);
    test::RefuseWhen(methods, [this](const auto&) { return secret_refusal; });
    transport.SetDisconnectHandler([this](const Endpoint& peer) { disconnects.push_back(peer); });
    transport.Start([this](std::string_view message) { OnMessage(message); },
                    [this](const std::string&, io::Transport::Responder respond) { OnCall(std::move(respond)); });
    OpenPort();
  }

  void OpenPort() {
    port = std::make_unique<rpc::Port>(rpc::PortOptions(), streams_.Listen(address, actor_), loop_, clock_,
                                       connections_, [this](net::SessionOwner& owner, const std::string& from) {
                                         return std::make_unique<net::ServerSession>(limits, methods, intake_, owner,
                                                                                     from);
                                       });
  }

  std::unique_ptr<io::Stream> Dial(const Endpoint& /*to*/) override {
    ++dials;
    auto stream = streams_.Dial(resolves_to, actor_);
    if (sends_slowly) return std::make_unique<SlowStream>(std::move(stream), loop_, clock_);
    return stream;
  }
  void Demote(const Endpoint& /*to*/, const std::string& reached) override { demoted.push_back(reached); }

  const NodeId id;
  const Endpoint address;
  Endpoint resolves_to;
  net::ServerOptions limits;
  bool sends_slowly = false;
  bool rejects = false;
  bool holds_calls = false;
  std::optional<std::string> secret_refusal;

  int dials = 0;
  std::vector<std::string> demoted;
  std::vector<std::string> received;
  std::vector<std::string> warnings;
  std::vector<Endpoint> disconnects;
  std::vector<io::Transport::Responder> held_calls;

 private:
  rpc::PeerTransportOptions Options() {
    return {.on_unreachable = [this](const Endpoint&, const std::string& reason) { warnings.push_back(reason); }};
  }
  void OnMessage(std::string_view message) {
    received.emplace_back(message);
    if (rejects) transport.RejectSender();
  }
  void OnCall(io::Transport::Responder respond) {
    if (holds_calls) return held_calls.push_back(std::move(respond));
    respond(address.host);
  }

  io::SimStreams& streams_;
  const io::Actor actor_;
  io::SimClock clock_;
  io::SimLoop loop_;
  net::Intake intake_{std::size_t{64} << 20U};
  rpc::Connections connections_;

 public:
  rpc::PeerTransport transport;
  net::Methods methods;
  std::unique_ptr<rpc::Port> port;
};

class PeerReconnectTest : public testing::Test {
 protected:
  PeerReconnectTest() { node_.resolves_to = peer_.address; }

  void SendHeartbeatsFor(Duration span) {
    for (const Instant end = world_.now() + span; world_.now() < end;) {
      node_.transport.Send(kName, "heartbeat");
      world_.RunFor(Duration::Millis(100));
    }
  }
  // Starts a call. The returned string is filled in when the reply arrives.
  std::shared_ptr<std::string> Call(const Endpoint& to = kName) {
    auto reply = std::make_shared<std::string>();
    node_.transport.Call(to, "survey", Duration::Seconds(2), [reply](io::CallEnd end, std::string text) {
      if (end == io::CallEnd::kAnswered) *reply = std::move(text);
    });
    return reply;
  }
  std::string CallAndWait(Duration span) {
    const auto reply = Call();
    world_.RunFor(span);
    return *reply;
  }

  io::World world_{1};
  io::SimStreams streams_{world_};
  Process node_{world_, streams_, NodeId(1)};
  Process peer_{world_, streams_, NodeId(2)};
  Process other_{world_, streams_, NodeId(3)};
};

// --- Reporting that a peer has closed the connection

TEST_F(PeerReconnectTest, APeerThatClosesTheConnectionIsReportedOnceAndKeepsItsAddress) {
  SendHeartbeatsFor(Duration::Seconds(2));
  peer_.port.reset();
  world_.RunFor(Duration::Millis(2));
  EXPECT_EQ(node_.disconnects, std::vector{kName});
  SendHeartbeatsFor(Duration::Seconds(10));
  EXPECT_EQ(node_.disconnects.size(), 1U);
  EXPECT_TRUE(node_.demoted.empty());
}

TEST_F(PeerReconnectTest, AConnectionThatTheNodeClosesItselfIsNoDisconnect) {
  SendHeartbeatsFor(Duration::Seconds(2));
  node_.transport.Reconnect(kName);
  SendHeartbeatsFor(Duration::Seconds(2));
  peer_.rejects = true;
  SendHeartbeatsFor(Duration::Seconds(2));
  peer_.rejects = false;
  SendHeartbeatsFor(Duration::Seconds(2));
  world_.Pause(peer_.id);
  SendHeartbeatsFor(Duration::Seconds(20));
  EXPECT_TRUE(node_.disconnects.empty());
}

// --- The peer's name resolves to the wrong process

TEST_F(PeerReconnectTest, ARejectedSenderBacksOffAndFindsThePeerOnceTheNameIsRight) {
  other_.rejects = true;
  node_.resolves_to = other_.address;
  SendHeartbeatsFor(Duration::Seconds(60));
  EXPECT_LT(node_.dials, 80);
  EXPECT_EQ(node_.warnings.size(), 1U);
  EXPECT_EQ(node_.demoted.at(0), ToString(other_.address));
  node_.resolves_to = peer_.address;
  SendHeartbeatsFor(Duration::Millis(1200));
  EXPECT_FALSE(peer_.received.empty());
  EXPECT_EQ(other_.port->connections(), 0U);
}

TEST_F(PeerReconnectTest, MessagesAfterARejectedOneAreNotDelivered) {
  peer_.rejects = true;
  for (const char* message : {"first", "second"}) node_.transport.Send(kName, message);
  world_.RunFor(Duration::Seconds(1));
  EXPECT_EQ(peer_.received, std::vector<std::string>{"first"});
}

TEST_F(PeerReconnectTest, CallsAreAnsweredWhileMessagesAreRejected) {
  peer_.rejects = true;
  for (int i = 0; i < 20; ++i) {
    node_.transport.Send(kName, "heartbeat");
    EXPECT_EQ(CallAndWait(Duration::Millis(200)), peer_.address.host) << i;
  }
}

TEST_F(PeerReconnectTest, ReconnectFromTheCallbackOfACallResolvesTheNameAgain) {
  node_.resolves_to = node_.address;
  std::shared_ptr<std::string> second;
  node_.transport.Call(kName, "survey", Duration::Seconds(2), [&](io::CallEnd, const std::string&) {
    node_.resolves_to = peer_.address;
    node_.transport.Reconnect(kName);
    second = Call();
    node_.transport.Reconnect(kName);  // a repeated request to replace the same connection
  });
  world_.RunFor(Duration::Millis(50));
  EXPECT_EQ(*second, peer_.address.host);
  EXPECT_EQ(node_.demoted, std::vector{ToString(node_.address)});
  EXPECT_EQ(node_.port->connections(), 0U);
  EXPECT_TRUE(node_.warnings.empty());
}

TEST_F(PeerReconnectTest, AnOpenCallFinishesOnTheConnectionThatReconnectReplaces) {
  peer_.holds_calls = true;
  const auto reply = Call();
  world_.RunFor(Duration::Millis(100));
  node_.transport.Reconnect(kName);
  world_.RunFor(Duration::Millis(100));
  peer_.held_calls.at(0)("late");
  world_.RunFor(Duration::Millis(100));
  EXPECT_EQ(*reply, "late");
  EXPECT_EQ(peer_.port->connections(), 0U);
}

TEST_F(PeerReconnectTest, AProcessThatRefusesTheSecretDoesNotHideThePeer) {
  other_.secret_refusal = "raft secret is unaccepted";
  node_.resolves_to = other_.address;
  SendHeartbeatsFor(Duration::Seconds(1));
  node_.resolves_to = peer_.address;
  SendHeartbeatsFor(Duration::Seconds(6));
  EXPECT_FALSE(peer_.received.empty());
}

TEST_F(PeerReconnectTest, AnUpstreamPeerCountsAsUpstreamUntilAnotherProcessTakesTheStream) {
  other_.methods = {};
  node_.resolves_to = other_.address;
  for (int i = 0; i < 200; ++i) {
    SendHeartbeatsFor(Duration::Millis(100));
    ASSERT_TRUE(node_.transport.IsUpstream(kName)) << i;
  }
  node_.resolves_to = peer_.address;
  SendHeartbeatsFor(Duration::Seconds(8));
  EXPECT_FALSE(node_.transport.IsUpstream(kName));
}

// --- Silent and slow connections

TEST_F(PeerReconnectTest, ASilentConnectionIsClosedAfterFiveToSixSeconds) {
  SendHeartbeatsFor(Duration::Seconds(2));
  world_.Pause(peer_.id);
  node_.resolves_to = other_.address;
  SendHeartbeatsFor(Duration::Millis(4000));
  EXPECT_TRUE(other_.received.empty());
  SendHeartbeatsFor(Duration::Millis(2200));
  EXPECT_FALSE(other_.received.empty());
  EXPECT_EQ(node_.demoted, std::vector{ToString(peer_.address)});
  EXPECT_EQ(node_.warnings, std::vector<std::string>{"the peer does not answer HTTP/2 pings"});
}

TEST_F(PeerReconnectTest, AConnectionThatFallsSilentBeforeTheFirstPingIsClosedJustAsSoon) {
  node_.transport.Send(kName, "heartbeat");
  while (!node_.transport.Stats().peers.at(kName).connected) ASSERT_TRUE(world_.StepOne());
  world_.Pause(peer_.id);
  node_.resolves_to = other_.address;
  SendHeartbeatsFor(Duration::Seconds(7));
  EXPECT_FALSE(other_.received.empty());
}

TEST_F(PeerReconnectTest, AServerThatAcceptsAndNeverSpeaksIsGivenUp) {
  node_.resolves_to = {.host = "mute", .port = 1};
  const io::Actor owner = io::Actor::Harness();
  std::vector<std::unique_ptr<io::Stream>> accepted;
  const auto listener = streams_.Listen(node_.resolves_to, owner);
  class Mute final : public io::StreamHandler {
    void OnReceived(std::string_view /*bytes*/) override {}
    void OnWritable(std::string& /*out*/) override {}
    void OnClosed(io::StreamEnd /*end*/, const std::string& /*reason*/) override {}
  } mute;
  listener->Start([&](auto stream) { accepted.emplace_back(std::move(stream))->Start(mute); }, [] { return false; });
  SendHeartbeatsFor(Duration::Seconds(1));
  node_.resolves_to = peer_.address;
  SendHeartbeatsFor(Duration::Millis(4500));
  EXPECT_FALSE(peer_.received.empty());
  EXPECT_EQ(node_.demoted, std::vector<std::string>{"mute:1"});
}

TEST_F(PeerReconnectTest, AnIdleConnectionStaysOpen) {
  node_.transport.Send(kName, "once");
  world_.RunFor(Duration::Seconds(300));
  EXPECT_TRUE(node_.transport.Stats().peers.at(kName).connected);
}

TEST_F(PeerReconnectTest, AStallOfThreeSecondsOnEitherSideClosesNothing) {
  for (const Process* stalled : {&node_, &peer_}) {
    SendHeartbeatsFor(Duration::Seconds(2));
    world_.Pause(stalled->id);
    world_.RunFor(Duration::Seconds(3));
    world_.Resume(stalled->id);
  }
  SendHeartbeatsFor(Duration::Seconds(10));
  EXPECT_EQ(node_.dials, 1);
}

TEST_F(PeerReconnectTest, AStallOfBothSidesClosesNothing) {
  SendHeartbeatsFor(Duration::Seconds(2));
  for (const Process* stalled : {&node_, &peer_}) world_.Pause(stalled->id);
  world_.RunFor(Duration::Seconds(60));
  for (const Process* stalled : {&node_, &peer_}) world_.Resume(stalled->id);
  SendHeartbeatsFor(Duration::Seconds(10));
  EXPECT_EQ(node_.dials, 1);
}

TEST_F(PeerReconnectTest, ASlowLinkDeliversALargeMessage) {
  node_.sends_slowly = true;
  node_.transport.Send(kName, std::string(8'000'000, 'x'));
  world_.RunFor(Duration::Seconds(90));
  EXPECT_EQ(peer_.received.size(), 1U);
  EXPECT_EQ(node_.transport.Stats().peers.at(kName).failures, 0U);
}

TEST_F(PeerReconnectTest, ThePortClosesTheConnectionOfAVanishedPeer) {
  SendHeartbeatsFor(Duration::Seconds(2));
  world_.Pause(node_.id);
  EXPECT_EQ(peer_.port->connections(), 1U);
  world_.RunFor(Duration::Seconds(9));
  EXPECT_EQ(peer_.port->connections(), 0U);
}

// --- Calls that probe peers

TEST_F(PeerReconnectTest, ACallReachesARestartedPeerWhateverTheBackOff) {
  peer_.port.reset();
  for (int i = 0; i < 300; ++i) {
    Call();
    SendHeartbeatsFor(Duration::Millis(200));
  }
  peer_.OpenPort();
  world_.RunFor(Duration::Millis(7));
  const auto reply = Call();
  node_.transport.Send(kName, "heartbeat");
  world_.RunFor(Duration::Millis(20));
  EXPECT_EQ(*reply, peer_.address.host);
  EXPECT_FALSE(peer_.received.empty());
  EXPECT_EQ(node_.warnings.size(), 1U);
}

TEST_F(PeerReconnectTest, LinksToAddressesThatAreNoLongerUsedDoNotAccumulate) {
  node_.transport.Send(kName, "stays connected");
  node_.resolves_to = {.host = "gone", .port = 1};
  for (int minute = 0; minute < 100; ++minute) {
    Call({.host = "pod-" + std::to_string(minute), .port = 1});
    world_.RunFor(Duration::Seconds(60));
  }
  EXPECT_LE(node_.transport.Stats().peers.size(), 12U);
  EXPECT_TRUE(node_.transport.Stats().peers.contains(kName));
}

}  // namespace
}  // namespace metasrv::test
