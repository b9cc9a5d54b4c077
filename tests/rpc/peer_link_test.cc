// Tests, in virtual time, how a node keeps a long-lived link to a peer working.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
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
#include "tests/support/refusing_methods.h"

namespace metasrv::test {
namespace {

const Endpoint kPort{.host = "n2", .port = 28004};

// A dialer that counts its dials and can be made to fail.
class FaultyDialer final : public io::Dialer {
 public:
  FaultyDialer(io::SimStreams& streams, io::Actor owner) : streams_(streams), owner_(owner) {}
  std::unique_ptr<io::Stream> Dial(const Endpoint& to) override {
    ++dialled;
    if (fails_handshake) return streams_.DialWithFailingHandshake(to, owner_);
    return streams_.Dial(is_open ? to : Endpoint{.host = "nobody", .port = 1}, owner_);
  }

  bool is_open = true;           // if false, dials are refused
  bool fails_handshake = false;  // if true, the handshake fails, like TLS on a plaintext port
  int dialled = 0;

 private:
  io::SimStreams& streams_;
  const io::Actor owner_;
};

// One simulated host with the clock, event loop and dialer that a transport needs.
struct Machine {
  Machine(io::World& world, io::SimStreams& streams, NodeId id)
      : actor(world.StartLife(id)), clock(world), loop(world, clock, actor), dialer(streams, actor) {}

  const io::Actor actor;
  io::SimClock clock;
  io::SimLoop loop;
  FaultyDialer dialer;
};

class PeerLinkTest : public testing::Test {
 protected:
  // The peer holds calls whose request is "slow" in `slow_`, and answers all others at once.
  PeerLinkTest() {
    peer_.AddTo(methods_);
    test::RefuseWhen(methods_, [this](const auto&) { return refusal_; });
    peer_.Start([this](std::string_view message) { received_.emplace_back(message); },
                [this](const std::string& request, io::Transport::Responder respond) {
                  if (request != "slow") return respond("re " + request);
                  slow_.push_back(std::move(respond));
                });
    OpenPort();
  }
  void OpenPort() {
    port_ = std::make_unique<rpc::Port>(
        rpc::PortOptions(), streams_.Listen(kPort, there_.actor), there_.loop, there_.clock, connections_,
        [this](net::SessionOwner& owner, const std::string& from) {
          return std::make_unique<net::ServerSession>(limits_, methods_, intake_, owner, from);
        });
  }

  std::unique_ptr<rpc::PeerTransport> MakeNode(rpc::PeerTransportOptions options) {
    auto node = std::make_unique<rpc::PeerTransport>(std::move(options), std::vector<io::Dialer*>{&here_.dialer},
                                                     here_.loop, here_.clock);
    node->Start([](std::string_view) {}, [](const std::string&, const io::Transport::Responder&) {});
    return node;
  }
  struct CallResult {
    std::optional<io::CallEnd> how;
    std::string text;
  };
  static std::shared_ptr<CallResult> StartCall(rpc::PeerTransport& node, const std::string& request) {
    auto ended = std::make_shared<CallResult>();
    node.Call(kPort, request, Duration::Seconds(20), [ended](io::CallEnd how, std::string text) {
      *ended = {how, std::move(text)};
    });
    return ended;
  }

  io::World world_{1};
  io::SimStreams streams_{world_};
  Machine here_{world_, streams_, NodeId(1)};
  Machine there_{world_, streams_, NodeId(2)};
  std::optional<std::string> refusal_;  // if set, the peer refuses every call with this text
  std::vector<std::string> received_;
  std::vector<io::Transport::Responder> slow_;
  rpc::PeerTransport peer_{{}, {&there_.dialer}, there_.loop, there_.clock};
  net::Methods methods_;
  const net::ServerOptions limits_;
  net::Intake intake_{std::size_t{1} << 20U};
  rpc::Connections connections_;
  std::unique_ptr<rpc::Port> port_;
};

TEST_F(PeerLinkTest, AConnectionIsReplacedAtItsCallLimit) {
  const auto node = MakeNode({.calls_max = 10});
  for (int i = 0; i < 100; ++i) {
    node->Send(kPort, std::to_string(i));
    const auto answered = StartCall(*node, "x");
    world_.RunFor(Duration::Seconds(1));
    ASSERT_EQ(answered->how, io::CallEnd::kAnswered) << i << " " << answered->text;
    ASSERT_EQ(received_.size(), static_cast<std::size_t>(i) + 1);
  }
  EXPECT_GT(here_.dialer.dialled, 10);
  EXPECT_EQ(port_->connections(), 1U);
  EXPECT_EQ(node->Stats().peers.at(kPort).failures, 0U);
}

TEST_F(PeerLinkTest, AMessageThatIsSentAheadOvertakesALargeOne) {
  const auto node = MakeNode({});
  node->Send(kPort, "first");
  world_.RunFor(Duration::Seconds(1));
  EXPECT_FALSE(node->IsBacklogged(kPort));
  for (int i = 0; i < 20; ++i) node->Send(kPort, std::string(400'000, 'x'));
  ASSERT_TRUE(node->IsBacklogged(kPort));
  node->SendAhead(kPort, "heartbeat");
  world_.RunFor(Duration::Seconds(3));
  ASSERT_EQ(received_.size(), 22U);
  EXPECT_LT(std::ranges::find(received_, "heartbeat") - received_.begin(), 5);
}

TEST_F(PeerLinkTest, ACallDoesNotWaitForTheLargeRepliesThatBulkCallsExpect) {
  const auto node = MakeNode({});
  const auto call_in_bulk = [&] {
    node->CallInBulk(kPort, "slow", Duration::Seconds(20), [](io::CallEnd, const std::string&) {});
  };
  call_in_bulk();
  world_.RunFor(Duration::Seconds(1));
  slow_.at(0)(std::string(std::size_t{10} << 20U, 'x'));
  world_.RunFor(Duration::Seconds(3));
  for (int i = 0; i < 16; ++i) call_in_bulk();
  const auto poll = StartCall(*node, "poll");
  world_.RunFor(Duration::Seconds(1));
  ASSERT_LT(slow_.size(), 17U) << "the bulk calls must be throttled";
  EXPECT_EQ(poll->text, "re poll");
}

TEST_F(PeerLinkTest, ACallThatThePortHasNoMemoryForHasNotReachedThePeer) {
  const auto node = MakeNode({});
  const auto call = StartCall(*node, std::string(std::size_t{2} << 20U, 'x'));
  world_.RunFor(Duration::Seconds(3));
  EXPECT_EQ(call->how, io::CallEnd::kNotReached) << call->text;
}

TEST_F(PeerLinkTest, OneCallTriesEveryDialerOnce) {
  FaultyDialer closed(streams_, here_.actor);
  closed.fails_handshake = here_.dialer.fails_handshake = true;
  rpc::PeerTransport node({}, {&closed, &here_.dialer}, here_.loop, here_.clock);
  static_cast<void>(StartCall(node, "x"));
  world_.RunFor(Duration::Seconds(60));
  EXPECT_EQ(closed.dialled, 1);
  EXPECT_EQ(here_.dialer.dialled, 1);

  here_.dialer.fails_handshake = false;
  static_cast<void>(StartCall(node, "x"));
  world_.RunFor(Duration::Seconds(60));
  EXPECT_TRUE(node.Stats().peers.at(kPort).connected);
}

TEST_F(PeerLinkTest, TheDialerThatWorkedIsUsedAgainAfterThePeerHasRestarted) {
  FaultyDialer closed(streams_, here_.actor);
  closed.fails_handshake = true;
  rpc::PeerTransport node({}, {&closed, &here_.dialer}, here_.loop, here_.clock);
  static_cast<void>(StartCall(node, "x"));
  world_.RunFor(Duration::Millis(200));
  port_.reset();
  world_.RunFor(Duration::Seconds(5));
  OpenPort();

  const auto answered = StartCall(node, "x");
  world_.RunFor(Duration::Seconds(1));
  EXPECT_EQ(answered->how, io::CallEnd::kAnswered) << answered->text;
}

TEST_F(PeerLinkTest, CallsThatBeganOnTheOldConnectionEndThere) {
  const auto node = MakeNode({.calls_max = 3});
  const auto slow = StartCall(*node, "slow");
  world_.RunFor(Duration::Seconds(1));
  for (int i = 0; i < 10; ++i) {
    static_cast<void>(StartCall(*node, "x"));
    world_.RunFor(Duration::Millis(100));
  }
  EXPECT_EQ(port_->connections(), 2U);
  ASSERT_EQ(slow_.size(), 1U);
  slow_.front()("late");
  world_.RunFor(Duration::Seconds(1));
  EXPECT_EQ(slow->text, "late");
  EXPECT_EQ(port_->connections(), 1U);
}

TEST_F(PeerLinkTest, ACallThatWasTakenIsUnansweredAlsoWhenNoOtherConnectionCanBeMade) {
  const auto node = MakeNode({.calls_max = 2});
  const auto slow = StartCall(*node, "slow");
  world_.RunFor(Duration::Seconds(1));
  here_.dialer.is_open = false;
  const auto next = StartCall(*node, "x");
  world_.RunFor(Duration::Seconds(1));
  EXPECT_EQ(next->how, io::CallEnd::kNobody);
  world_.RunFor(Duration::Seconds(30));
  EXPECT_EQ(slow->how, io::CallEnd::kUnanswered);
}

TEST_F(PeerLinkTest, AnEarlierRefusalSaysNothingAboutALaterConnection) {
  const auto node = MakeNode({});
  here_.dialer.is_open = false;
  const auto refused = StartCall(*node, "x");
  world_.RunFor(Duration::Seconds(1));
  EXPECT_EQ(refused->how, io::CallEnd::kNobody);
  here_.dialer.is_open = true;
  world_.Pause(NodeId(2));
  const auto waited = StartCall(*node, "x");
  world_.RunFor(Duration::Seconds(30));
  EXPECT_EQ(waited->how, io::CallEnd::kNotReached);
}

// Accepts the HTTP/2 connection, and responds to the request "poison" with more pings than nghttp2 will queue acks for.
class PingFlooder final : public io::StreamHandler {
 public:
  explicit PingFlooder(std::unique_ptr<io::Stream> stream) : stream_(std::move(stream)) { stream_->Start(*this); }
  void OnReceived(std::string_view bytes) override {
    received += bytes;
    stream_->WantSend();
  }
  void OnWritable(std::string& out) override {
    if (!has_sent_settings_) {
      has_sent_settings_ = true;
      out.append("\0\0\0\4\0\0\0\0\0", 9);
    }
    if (!received.contains("poison") || has_flooded_) return;
    has_flooded_ = true;
    for (int i = 0; i < 20'000; ++i) out.append("\0\0\x08\6\0\0\0\0\0ppppPPPP", 17);
  }
  void OnClosed(io::StreamEnd /*end*/, const std::string& /*reason*/) override {}

  std::string received;

 private:
  const std::unique_ptr<io::Stream> stream_;
  bool has_sent_settings_ = false;
  bool has_flooded_ = false;
};

TEST_F(PeerLinkTest, ACallThatWasSentIsUnansweredAlsoWhenThePeerBreaksTheProtocol) {
  port_.reset();
  std::optional<PingFlooder> flooder;
  const auto listener = streams_.Listen(kPort, there_.actor);
  listener->Start([&](std::unique_ptr<io::Stream> stream) { flooder.emplace(std::move(stream)); },
                  [] { return false; });
  const auto node = MakeNode({});
  const auto ended = StartCall(*node, "poison");
  world_.RunFor(Duration::Seconds(10));
  ASSERT_TRUE(flooder.value().received.contains("poison"));
  EXPECT_EQ(ended->how, io::CallEnd::kUnanswered) << ended->text;
}

TEST_F(PeerLinkTest, AStopEndsTheStreamsOfPeersInTheOrderInWhichTheyBegan) {
  streams_.SetFaults({.delay_min = Duration::Millis(1), .delay_max = Duration::Millis(1)});
  std::vector<int> began;
  std::vector<int> ended;
  std::map<int, std::unique_ptr<rpc::PeerTransport>> nodes;
  for (int i = 0; i < 40; ++i) {
    nodes[i] = MakeNode({.on_unreachable = [&ended, i](const auto&, const auto&) { ended.push_back(i); }});
    nodes[i]->Send(kPort, "hello");
    began.push_back(i);
    // Destroy some streams, so that later ones reuse their memory and address order differs from creation order.
    if (i % 3 == 2) {
      nodes.erase(i - 2);
      std::erase(began, i - 2);
    }
    world_.RunFor(Duration::Millis(20));
  }
  peer_.Stop();
  world_.RunFor(Duration::Millis(20));
  EXPECT_EQ(ended, began);
}

TEST_F(PeerLinkTest, ACallThatTimesOutSaysSo) {
  const auto node = MakeNode({});
  const auto slow = StartCall(*node, "slow");
  world_.RunFor(Duration::Seconds(30));
  EXPECT_EQ(slow->text, "the call timed out");
}

TEST_F(PeerLinkTest, APeerThatRefusesTheStreamIsReportedOnceUntilItAcceptsOne) {
  std::vector<std::string> reports;
  const auto node = MakeNode({.on_unreachable = [&](const auto&, const std::string& why) { reports.push_back(why); }});
  const auto talk = [&](int seconds) {
    for (int i = 0; i < 10 * seconds; ++i) {
      node->Send(kPort, "heartbeat");
      world_.RunFor(Duration::Millis(100));
    }
  };
  refusal_ = "raft secret is unaccepted";
  talk(60);
  EXPECT_EQ(reports, std::vector<std::string>{*refusal_});
  EXPECT_LT(node->Stats().peers.at(kPort).failures, 80U) << "it is asked about once a second";
  refusal_.reset();
  talk(5);
  EXPECT_FALSE(received_.empty());
  port_.reset();
  talk(60);
  EXPECT_EQ(reports.size(), 2U);
}

TEST_F(PeerLinkTest, APeerThatIsBackWithinASecondIsReachedAtOnce) {
  const auto node = MakeNode({});
  for (const int away_millis : {130, 250, 420, 680}) {
    node->Send(kPort, "before");
    world_.RunFor(Duration::Seconds(5));
    port_.reset();
    for (int millis = 0; millis < away_millis + 80; millis += 10) {
      if (millis == away_millis) OpenPort();
      node->Send(kPort, "again");
      world_.RunFor(Duration::Millis(10));
    }
    EXPECT_EQ(received_.back(), "again") << away_millis;
  }
}

}  // namespace
}  // namespace metasrv::test
