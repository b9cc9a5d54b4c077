// Tests that simulated connections behave like TCP when the network or one of the machines fails.
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "io/sim/sim_loop.h"
#include "io/sim/sim_network.h"
#include "io/sim/sim_pipe.h"
#include "io/sim/sim_streams.h"

namespace metasrv::io {
namespace {

// One end of a connection. It sends the text that the test gives it, and records what it receives.
class RoutedEnd final : public StreamHandler {
 public:
  explicit RoutedEnd(std::unique_ptr<Stream> stream) : stream_(std::move(stream)) { stream_->Start(*this); }
  void Send(const std::string& text) {
    unsent_ += text;
    stream_->WantSend();
  }
  void OnReceived(std::string_view bytes) override { received += bytes; }
  void OnWritable(std::string& out) override { out += std::exchange(unsent_, {}); }
  void OnClosed(StreamEnd how, const std::string& /*reason*/) override { end = how; }

  std::string received;
  std::optional<StreamEnd> end;

 private:
  const std::unique_ptr<Stream> stream_;
  std::string unsent_;
};

class RoutedStreams : public testing::Test {
 protected:
  RoutedStreams() {
    network_.Register(a_, {"a", 1});
    network_.Register(b_, port_);
    StartServer();
  }
  void StartServer() {
    listener_ = streams_.Listen(port_, world_.StartLife(b_));
    listener_->Start([this](std::unique_ptr<Stream> stream) { server_.emplace(std::move(stream)); },
                     [] { return false; });
  }
  void EndServer(bool keeps_power) {
    world_.Kill(b_);
    if (keeps_power) network_.CloseConnections(b_);
    server_.reset();
    listener_.reset();
  }
  void Connect() {
    const SimClock clock(world_);
    SimLoop loop(world_, clock, dialler_);
    NameCache names(loop, clock, streams_.ResolverOf(network_, dialler_));
    client_.emplace(streams_.DialOver(network_, port_, dialler_, names));
    Wait(100);
  }
  void Wait(std::int64_t millis) { world_.RunFor(Duration::Millis(millis)); }

  const NodeId a_{1};
  const NodeId b_{2};
  const Endpoint port_{"b", 1};
  World world_{1};
  SimNetwork network_{world_};
  SimStreams streams_{world_, {.piece_bytes_max = 1}};
  const Actor dialler_ = world_.StartLife(a_);
  std::unique_ptr<Listener> listener_;
  std::optional<RoutedEnd> server_;
  std::optional<RoutedEnd> client_;
};

TEST_F(RoutedStreams, EveryChunkOfAWriteButTheFirstCountsAsASplit) {
  Connect();
  client_->Send("four");
  Wait(10);
  EXPECT_EQ(world_.split_count(), 3U);
}

TEST_F(RoutedStreams, LossDelaysBytesAndKeepsTheirOrder) {
  Connect();
  network_.SetFaults({.loss_ppm = 500'000, .reorder_ppm = 500'000});
  client_->Send("in this order");
  Wait(2);
  EXPECT_NE(server_->received, "in this order");
  Wait(300);
  EXPECT_EQ(server_->received, "in this order");
}

TEST_F(RoutedStreams, BytesLostInAShortPartitionArriveWithTheNextRetransmission) {
  Connect();
  network_.CutOneWay(a_, b_);
  client_->Send("late");
  Wait(1000);
  network_.Heal();
  Wait(300);
  EXPECT_EQ(server_->received, "") << "retransmissions are due after 0.2, 0.6 and 1.4 s";
  Wait(200);
  EXPECT_EQ(server_->received, "late");
}

TEST_F(RoutedStreams, ALongPartitionEndsTheDiallersSideAndTheOtherSideIsResetLater) {
  Connect();
  network_.CutBothWays(a_, b_);
  client_->Send("lost");
  Wait(5100);
  EXPECT_EQ(client_->end, StreamEnd::kSilent);
  network_.Heal();
  Wait(10'000);
  EXPECT_EQ(server_->end, std::nullopt);
  server_->Send("?");
  Wait(100);
  EXPECT_EQ(server_->end, StreamEnd::kClosed);
  EXPECT_EQ(server_->received, "");
}

TEST_F(RoutedStreams, WithoutAcknowledgementsOnlyACongestionWindowArrives) {
  Connect();
  network_.CutOneWay(b_, a_);
  client_->Send("0123456789abc");
  Wait(1000);
  EXPECT_EQ(server_->received, "0123456789");
}

TEST_F(RoutedStreams, AClogDeliversEverythingWhenItEnds) {
  Connect();
  network_.ClogOneWay(a_, b_);
  client_->Send("held");
  Wait(1000);
  EXPECT_EQ(server_->received, "");
  network_.ClogOneWay(a_, b_, false);
  Wait(1);
  EXPECT_EQ(server_->received, "held");
}

TEST_F(RoutedStreams, AKilledProcessClosesItsConnectionsAndItsPortRefuses) {
  Connect();
  EndServer(true);
  Wait(100);
  EXPECT_EQ(client_->end, StreamEnd::kClosed);
  Connect();
  EXPECT_EQ(client_->end, StreamEnd::kNobody);
}

TEST_F(RoutedStreams, APowerCutIsNoticedOnlyWhenTheMachineIsBack) {
  Connect();
  EndServer(false);
  client_->Send("?");
  Wait(1000);
  EXPECT_EQ(client_->end, std::nullopt);
  StartServer();
  Wait(1000);
  EXPECT_EQ(client_->end, StreamEnd::kClosed);
}

TEST_F(RoutedStreams, ADialToAMachineWithoutPowerTimesOut) {
  EndServer(false);
  Connect();
  EXPECT_EQ(client_->end, std::nullopt);
  Wait(2000);
  EXPECT_EQ(client_->end, StreamEnd::kNotReached);
}

TEST_F(RoutedStreams, ASilentConnectionStaysOpenAndCarriesNothing) {
  Connect();
  streams_.Between(a_, b_).at(0)->Silence();
  client_->Send("?");
  server_->Send("?");
  Wait(100'000);
  EXPECT_EQ(client_->received + server_->received, "");
  EXPECT_FALSE(client_->end || server_->end);
}

TEST_F(RoutedStreams, ASlowClientReadsAtItsRateUntilTheFaultEnds) {
  streams_.SetFaults({.piece_bytes_max = 1, .read_bytes_per_second = 10});
  client_.emplace(streams_.Dial(port_, Actor::Harness()));
  Wait(100);
  server_->Send("0123456789");
  Wait(450);
  EXPECT_EQ(client_->received, "01234");
  streams_.SetFaults({});
  Wait(100);
  EXPECT_EQ(client_->received, "0123456789");
}

}  // namespace
}  // namespace metasrv::io
