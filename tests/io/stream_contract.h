#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tests/io/stream_world.h"

// The contract tests of io::Stream. Each implementation provides a StreamWorld and instantiates the suite.
namespace metasrv::test {

// One end of a connection. It sends the text that the test gives it, and records what it receives.
class StreamUser final : public io::StreamHandler {
 public:
  explicit StreamUser(std::unique_ptr<io::Stream> with) : stream(std::move(with)) { stream->Start(*this); }

  void Send(const std::string& text) {
    unsent_ += text;
    stream->WantSend();
  }

  void OnConnected() override { connected = true; }
  void OnReceived(std::string_view bytes) override {
    received += bytes;
    if (destroys_at_bytes && received.size() >= *destroys_at_bytes) stream.reset();
  }
  [[nodiscard]] bool OnReceivedEnd() override {
    received_eof = true;
    return false;
  }
  void OnWritable(std::string& out) override {
    constexpr std::size_t kPart = 100'000;
    out.append(unsent_, 0, kPart);
    unsent_.erase(0, kPart);
    if (!unsent_.empty()) stream->WantSend();
  }
  void OnClosed(io::StreamEnd how, const std::string& /*reason*/) override {
    EXPECT_FALSE(end.has_value());
    end = how;
  }
  [[nodiscard]] bool sent_all() const { return unsent_.empty(); }

  std::unique_ptr<io::Stream> stream;
  bool connected = false;
  std::string received;
  bool received_eof = false;
  std::optional<io::StreamEnd> end;
  std::optional<std::size_t> destroys_at_bytes;  // destroys the stream once this many bytes have arrived

 private:
  std::string unsent_;
};

class StreamContract : public testing::TestWithParam<MakeStreamWorld> {
 protected:
  void SetUp() override {
    world_ = GetParam()();
    world_->Listen(
        [this](std::unique_ptr<io::Stream> stream) { server_ = std::make_unique<StreamUser>(std::move(stream)); });
  }
  void TearDown() override {
    client_.reset();
    server_.reset();
    world_.reset();
  }
  void Connect() {
    client_ = std::make_unique<StreamUser>(world_->Dial());
    client_->Send("hello");
    Run([this] { return server_ != nullptr && server_->received == "hello"; });
    server_->received.clear();
  }
  void Run(const std::function<bool()>& done) { world_->RunUntil(done); }
  // Returns a text that is larger than all buffers of a connection. It does not repeat, so reordering would show.
  static std::string LargeText() {
    std::string text;
    for (int i = 0; text.size() < 6'000'000; ++i) text += std::to_string(i) + ",";
    return text;
  }

  std::unique_ptr<StreamWorld> world_;
  std::unique_ptr<StreamUser> client_;
  std::unique_ptr<StreamUser> server_;
};

TEST_P(StreamContract, BytesArriveInOrderBothWaysAtOnce) {
  Connect();
  EXPECT_TRUE(client_->connected);
  const std::string large = LargeText();
  client_->Send(large);
  server_->Send("short");
  server_->Send(large);
  Run([&] { return server_->received.size() >= large.size() && client_->received.size() >= large.size() + 5; });
  EXPECT_TRUE(server_->received == large);
  EXPECT_TRUE(client_->received == "short" + large);
  EXPECT_FALSE(client_->end || server_->end);
}

TEST_P(StreamContract, FinishDeliversEveryByteBeforeTheClose) {
  Connect();
  const std::string large = LargeText();
  client_->Send(large);
  Run([&] { return client_->sent_all(); });
  client_->stream->Finish();
  Run([&] { return client_->end && server_->end; });
  EXPECT_TRUE(server_->received == large);
  EXPECT_TRUE(server_->received_eof);
  EXPECT_EQ(client_->end, io::StreamEnd::kClosed);
  EXPECT_EQ(server_->end, io::StreamEnd::kClosed);
}

TEST_P(StreamContract, ADialToAClosedPortIsRefused) {
  world_->StopListening();
  client_ = std::make_unique<StreamUser>(world_->Dial());
  client_->Send("hello");
  Run([&] { return client_->end.has_value(); });
  EXPECT_EQ(client_->end, io::StreamEnd::kNobody);
  EXPECT_FALSE(client_->connected);
}

TEST_P(StreamContract, ConnectionsOutliveTheirPort) {
  Connect();
  world_->StopListening();
  client_->Send("still here");
  Run([&] { return server_->received == "still here"; });
}

TEST_P(StreamContract, DestroyingOneEndClosesTheOther) {
  Connect();
  client_.reset();
  Run([&] { return server_->end.has_value(); });
  EXPECT_EQ(server_->end, io::StreamEnd::kClosed);
}

TEST_P(StreamContract, AHandlerMayDestroyItsStreamInOnReceived) {
  Connect();
  server_->destroys_at_bytes = 1000;
  client_->Send(LargeText());
  Run([&] { return client_->end.has_value(); });
  EXPECT_FALSE(server_->end) << "who has left is told nothing";
  EXPECT_EQ(server_->stream, nullptr);
}

TEST_P(StreamContract, EachSideReportsItsPeersAddress) {
  Connect();
  EXPECT_NE(server_->stream->peer(), "");
  EXPECT_TRUE(client_->stream->peer().contains(':')) << client_->stream->peer();
}

}  // namespace metasrv::test
