// What is particular to peers over gRPC: limits, secrets, TLS and figures.

#include "rpc/peer_transport.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "io/real/posix/socket_dialer.h"
#include "rpc/peer_link.h"
#include "tests/support/held_loop.h"
#include "tests/support/loopback_port.h"
#include "tests/support/refusing_methods.h"
#include "tests/support/tls_pems.h"

namespace metasrv::test {
namespace {

using rpc::PeerTransportOptions;

// A node that keeps what it hears and echoes calls.
class Peer {
 public:
  Peer(HeldLoop& loop, PeerTransportOptions options, const PeerSecurity& security = {}, bool plain_text_too = false)
      : dialer_(loop.sockets(), security.client),
        plain_dialer_(loop.sockets(), {}),
        transport(std::move(options), Ways(plain_text_too), loop.loop(), loop.clock()) {
    transport.AddTo(methods_);
    methods_.KeepHeader("secret");
    RefuseWhen(methods_, [this](const net::ServerCall& call) { return refusal(call); });
    transport.SetDisconnectHandler([this](const Endpoint& peer) { disconnects.push_back(peer); });
    transport.Start([this](std::string_view bytes) { heard.emplace_back(bytes); },
                    [](const std::string& request, io::Transport::Responder respond) { respond("re " + request); });
    port_ = std::make_unique<LoopbackPort>(loop.sockets(), methods_, 0, security.server);
  }
  Peer(const Peer&) = delete;
  Peer& operator=(const Peer&) = delete;

  Refusal refusal = [](const net::ServerCall&) { return std::nullopt; };

  [[nodiscard]] Endpoint endpoint() const { return port_->endpoint(); }

 private:
  std::vector<io::Dialer*> Ways(bool plain_text_too) {
    if (plain_text_too) return {&dialer_, &plain_dialer_};
    return {&dialer_};
  }

  io::SocketDialer dialer_;
  io::SocketDialer plain_dialer_;

 public:
  rpc::PeerTransport transport;
  std::vector<std::string> heard;
  std::vector<Endpoint> disconnects;

 private:
  net::Methods methods_;
  std::unique_ptr<LoopbackPort> port_;
};

class PeerTransportTest : public testing::Test {
 protected:
  // The reply, or nothing when there was none.
  std::optional<std::string> Ask(Peer& from, const Peer& to, const std::string& request = "hello") {
    std::optional<bool> answered;
    std::string reply;
    from.transport.Call(to.endpoint(), request, Duration::Seconds(20), [&](io::CallEnd end, std::string text) {
      answered = end == io::CallEnd::kAnswered;
      reply = std::move(text);
    });
    loop_.RunUntil([&] { return answered.has_value(); });
    reason_ = *answered ? "" : reply;
    return *answered ? std::optional(reply) : std::nullopt;
  }
  void AwaitHeard(const Peer& peer, std::size_t count) {
    loop_.RunUntil([&] { return peer.heard.size() >= count; });
  }

  HeldLoop loop_;
  std::string reason_;  // why the last question was not answered
};

TEST_F(PeerTransportTest, FiguresCountWhatWasSentAndReceived) {
  Peer a(loop_, {});
  Peer b(loop_, {});
  for (int i = 0; i < 10; ++i) a.transport.Send(b.endpoint(), "12345");
  AwaitHeard(b, 10);
  const rpc::TransportStats sent = a.transport.Stats();
  ASSERT_TRUE(sent.peers.contains(b.endpoint()));
  EXPECT_EQ(sent.peers.at(b.endpoint()).sent_messages, 10U);
  EXPECT_EQ(sent.peers.at(b.endpoint()).sent_bytes, 50U);
  EXPECT_EQ(sent.peers.at(b.endpoint()).dropped_messages, 0U);
  EXPECT_EQ(b.transport.Stats().received_messages, 10U);
  EXPECT_EQ(b.transport.Stats().received_bytes, 50U);
}

TEST_F(PeerTransportTest, ANodeThatStopsEndsTheStreamsOfItsPeers) {
  Peer a(loop_, {});
  Peer b(loop_, {});
  a.transport.Send(b.endpoint(), "hello");
  AwaitHeard(b, 1);
  b.transport.Stop();
  loop_.RunUntil([&] { return a.transport.Stats().peers.at(b.endpoint()).failures > 0; });
  EXPECT_TRUE(a.transport.Stats().peers.at(b.endpoint()).connected) << "the port is still there, for calls to end";
}

TEST_F(PeerTransportTest, ANodeThatHasStoppedDialsNoPeerForACall) {
  Peer a(loop_, {});
  Peer b(loop_, {});
  a.transport.Stop();
  EXPECT_FALSE(Ask(a, b));
  EXPECT_TRUE(a.transport.Stats().peers.empty());
}

TEST_F(PeerTransportTest, APeerThatClosesOrResetsItsSocketIsReportedAsDisconnected) {
  for (const PeerSecurity& security : {PeerSecurity(), MutualTls()}) {
    for (const std::size_t unread_bytes : {0U, 1U << 20U}) {
      Peer a(loop_, {}, security);
      auto b = std::make_unique<Peer>(loop_, PeerTransportOptions(), security);
      const Endpoint gone = b->endpoint();
      ASSERT_EQ(Ask(a, *b), "re hello");
      b.reset();
      if (unread_bytes > 0) a.transport.Send(gone, std::string(unread_bytes, 'x'));
      loop_.RunUntil([&] { return a.transport.Stats().peers.at(gone).failures > 0; });
      EXPECT_EQ(a.disconnects, std::vector{gone});
    }
  }
}

TEST_F(PeerTransportTest, AFullQueueDropsTheNewMessages) {
  PeerTransportOptions options;
  options.queue_bytes_max = 100;
  Peer a(loop_, options);
  Peer b(loop_, {});
  a.transport.Send(b.endpoint(), std::string(100, 'x'));
  a.transport.Send(b.endpoint(), "dropped");
  AwaitHeard(b, 1);
  a.transport.Send(b.endpoint(), "sent");
  AwaitHeard(b, 2);
  EXPECT_EQ(b.heard.back(), "sent");
  EXPECT_EQ(a.transport.Stats().peers.at(b.endpoint()).dropped_messages, 1U);
}

TEST_F(PeerTransportTest, AMessageThatIsLargerThanTheQueueGoesBehindAHeartbeat) {
  PeerTransportOptions options;
  options.queue_bytes_max = 100;
  Peer a(loop_, options);
  Peer b(loop_, {});
  a.transport.Send(b.endpoint(), "heartbeat");
  a.transport.Send(b.endpoint(), std::string(101, 'x'));
  AwaitHeard(b, 2);
  a.transport.Send(b.endpoint(), "heartbeat");
  a.transport.SendShared(b.endpoint(), "head", std::make_shared<const std::string>(101, 'y'));
  AwaitHeard(b, 4);
  EXPECT_EQ(a.transport.Stats().peers.at(b.endpoint()).dropped_messages, 0U);
}

TEST_F(PeerTransportTest, AMessageAboveTheLimitIsDroppedAndTheStreamLivesOn) {
  PeerTransportOptions options;
  options.message_bytes_max = 10000;
  Peer a(loop_, options);
  Peer b(loop_, options);
  a.transport.Send(b.endpoint(), "before");
  a.transport.Send(b.endpoint(), std::string(10000, 'x'));
  for (int i = 0; i < 10; ++i) a.transport.Send(b.endpoint(), std::string(9900, 'y'));
  AwaitHeard(b, 11);
  const rpc::PeerTraffic traffic = a.transport.Stats().peers.at(b.endpoint());
  EXPECT_EQ(traffic.dropped_messages, 1U);
  EXPECT_EQ(traffic.failures, 0U);
}

TEST_F(PeerTransportTest, AnUnreachablePeerIsTriedAgainAndReportedOnce) {
  std::vector<Endpoint> reported;
  PeerTransportOptions options;
  options.on_unreachable = [&](const Endpoint& peer, const std::string&) { reported.push_back(peer); };
  Peer a(loop_, std::move(options));
  Endpoint gone;
  {
    const Peer b(loop_, {});
    gone = b.endpoint();
  }
  a.transport.Send(gone, "x");
  loop_.RunUntil([&] {
    a.transport.Send(gone, "x");
    return a.transport.Stats().peers.at(gone).failures >= 2;
  });
  EXPECT_FALSE(a.transport.Stats().peers.at(gone).connected);
  EXPECT_GE(a.transport.Stats().peers.at(gone).connect_failures, 2U);
  EXPECT_EQ(reported, std::vector<Endpoint>{gone});
}

TEST_F(PeerTransportTest, TheSecretDecidesWhoIsHeard) {
  std::vector<std::optional<std::string>> seen;
  Peer target(loop_, {});
  target.refusal = [&](const net::ServerCall& call) {
    const auto& secret = seen.emplace_back(call.head().Find("secret"));
    return secret == "right" ? std::nullopt : std::optional<std::string>("raft secret is unaccepted");
  };
  PeerTransportOptions right;
  right.add_credentials = [](auto& headers) { headers.push_back({"secret", "right"}); };
  PeerTransportOptions wrong;
  wrong.add_credentials = [](auto& headers) { headers.push_back({"secret", "wrong"}); };
  Peer friendly(loop_, right);
  Peer hostile(loop_, wrong);
  Peer nameless(loop_, {});
  hostile.transport.Send(target.endpoint(), "hostile");
  nameless.transport.Send(target.endpoint(), "nameless");
  EXPECT_EQ(Ask(hostile, target), std::nullopt);
  EXPECT_EQ(Ask(nameless, target), std::nullopt);
  EXPECT_EQ(Ask(friendly, target), "re hello");
  friendly.transport.Send(target.endpoint(), "friendly");
  AwaitHeard(target, 1);
  EXPECT_EQ(target.heard, std::vector<std::string>{"friendly"});
  EXPECT_NE(std::find(seen.begin(), seen.end(), std::nullopt), seen.end());
}

TEST_F(PeerTransportTest, PeersWithCertificatesTalkOverMutualTls) {
  const PeerSecurity tls = MutualTls();
  PeerSecurity by_name = tls;
  by_name.client.server_name = "localhost";
  Peer a(loop_, {}, tls);
  Peer b(loop_, {}, by_name);
  a.transport.Send(b.endpoint(), "private");
  AwaitHeard(b, 1);
  EXPECT_EQ(Ask(b, a), "re hello");
}

TEST_F(PeerTransportTest, WhoShowsNoCertificateIsNotHeard) {
  Peer member(loop_, {}, MutualTls());
  Peer plain(loop_, {});
  EXPECT_EQ(Ask(plain, member), std::nullopt);
  EXPECT_NE(reason_, "");
  const auto trusting = io::TlsCredentials::ForClient({.ca = kCaPem}, "h2");
  Peer stranger(loop_, {}, {.client = {.credentials = [&] { return *trusting; }}});
  EXPECT_EQ(Ask(stranger, member), std::nullopt);
  EXPECT_NE(reason_, "");
}

TEST_F(PeerTransportTest, WhoIsNotWhomWeDialIsToldNothing) {
  std::vector<std::string> reasons;
  PeerTransportOptions options;
  options.on_unreachable = [&](const Endpoint&, const std::string& reason) { reasons.push_back(reason); };
  PeerSecurity elsewhere = MutualTls();
  elsewhere.client.server_name = "somebody.else";
  Peer member(loop_, options, elsewhere);
  Peer other(loop_, {}, MutualTls());
  EXPECT_EQ(Ask(member, other), std::nullopt);
  EXPECT_TRUE(reason_.contains("hostname mismatch")) << reason_;
  member.transport.Send(other.endpoint(), "secret");
  loop_.RunUntil([&] { return !reasons.empty(); });
  EXPECT_TRUE(other.heard.empty());
}

TEST_F(PeerTransportTest, WhoMaySpeakPlainTextTooFindsOutWhatThePeerSpeaks) {
  Peer member(loop_, {}, MutualTls(), true);
  Peer plain(loop_, {});
  Peer secure(loop_, {}, MutualTls());
  while (Ask(member, plain) != "re hello") {
  }
  EXPECT_EQ(Ask(member, secure), "re hello");
  loop_.RunUntil([&] {
    member.transport.Send(plain.endpoint(), "x");
    return !plain.heard.empty();
  });
}

TEST_F(PeerTransportTest, APeerWithoutTlsIsToldNothing) {
  Peer member(loop_, {}, MutualTls());
  Peer plain(loop_, {});
  EXPECT_EQ(Ask(member, plain), std::nullopt);
  EXPECT_NE(reason_, "");
}

TEST_F(PeerTransportTest, ANodeMayGoWhileMuchIsUnderWayBothWays) {
  auto a = std::make_unique<Peer>(loop_, PeerTransportOptions());
  auto b = std::make_unique<Peer>(loop_, PeerTransportOptions());
  for (int i = 0; i < 100; ++i) {
    a->transport.Send(b->endpoint(), std::string(1 << 20U, 'x'));
    b->transport.Send(a->endpoint(), std::string(1 << 20U, 'x'));
    b->transport.Call(a->endpoint(), "x", Duration::Seconds(1000), [](io::CallEnd, const std::string&) {});
  }
  AwaitHeard(*b, 1);
  b.reset();
  a.reset();
}

}  // namespace
}  // namespace metasrv::test
