#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tests/io/stream_world.h"

// The contract of io::Stream as tests. An implementation describes its world and instantiates the suite.
namespace metasrv::test {

// Who uses one side: sends what it is given, and keeps what it hears.
class StreamUser final : public io::StreamHandler {
 public:
  explicit StreamUser(std::unique_ptr<io::Stream> with) : stream(std::move(with)) { stream->Start(*this); }

  void Say(const std::string& text) {
    to_say_ += text;
    stream->WantSend();
  }

  void OnConnected() override { connected = true; }
  void OnReceived(std::string_view bytes) override {
    heard += bytes;
    if (leaves_after && heard.size() >= *leaves_after) stream.reset();
  }
  [[nodiscard]] bool OnReceivedEnd() override {
    heard_last = true;
    return false;
  }
  void OnWritable(std::string& out) override {
    constexpr std::size_t kPart = 100'000;
    out.append(to_say_, 0, kPart);
    to_say_.erase(0, kPart);
    if (!to_say_.empty()) stream->WantSend();
  }
  void OnClosed(io::StreamEnd how, const std::string& /*reason*/) override {
    EXPECT_FALSE(end.has_value());
    end = how;
  }
  [[nodiscard]] bool said_all() const { return to_say_.empty(); }

  std::unique_ptr<io::Stream> stream;
  bool connected = false;
  std::string heard;
  bool heard_last = false;
  std::optional<io::StreamEnd> end;
  std::optional<std::size_t> leaves_after;  // bytes heard

 private:
  std::string to_say_;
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
    client_->Say("hello");
    Run([this] { return server_ != nullptr && server_->heard == "hello"; });
    server_->heard.clear();
  }
  void Run(const std::function<bool()>& done) { world_->RunUntil(done); }
  // As many bytes as no buffer on the way has room for, all different enough.
  static std::string Much() {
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
  const std::string much = Much();
  client_->Say(much);
  server_->Say("short");
  server_->Say(much);
  Run([&] { return server_->heard.size() >= much.size() && client_->heard.size() >= much.size() + 5; });
  EXPECT_TRUE(server_->heard == much);
  EXPECT_TRUE(client_->heard == "short" + much);
  EXPECT_FALSE(client_->end || server_->end);
}

TEST_P(StreamContract, WhoFinishesIsHeardToTheLastByte) {
  Connect();
  const std::string much = Much();
  client_->Say(much);
  Run([&] { return client_->said_all(); });
  client_->stream->Finish();
  Run([&] { return client_->end && server_->end; });
  EXPECT_TRUE(server_->heard == much);
  EXPECT_TRUE(server_->heard_last);
  EXPECT_EQ(client_->end, io::StreamEnd::kClosed);
  EXPECT_EQ(server_->end, io::StreamEnd::kClosed);
}

TEST_P(StreamContract, NobodyListensWhereNoPortIs) {
  world_->StopListening();
  client_ = std::make_unique<StreamUser>(world_->Dial());
  client_->Say("hello");
  Run([&] { return client_->end.has_value(); });
  EXPECT_EQ(client_->end, io::StreamEnd::kNobody);
  EXPECT_FALSE(client_->connected);
}

TEST_P(StreamContract, ConnectionsOutliveTheirPort) {
  Connect();
  world_->StopListening();
  client_->Say("still here");
  Run([&] { return server_->heard == "still here"; });
}

TEST_P(StreamContract, WhoeverLeavesIsMissedByTheOtherSide) {
  Connect();
  client_.reset();
  Run([&] { return server_->end.has_value(); });
  EXPECT_EQ(server_->end, io::StreamEnd::kClosed);
}

TEST_P(StreamContract, AUserMayLeaveInTheMiddleOfBeingTold) {
  Connect();
  server_->leaves_after = 1000;
  client_->Say(Much());
  Run([&] { return client_->end.has_value(); });
  EXPECT_FALSE(server_->end) << "who has left is told nothing";
  EXPECT_EQ(server_->stream, nullptr);
}

TEST_P(StreamContract, EachSideKnowsTheOther) {
  Connect();
  EXPECT_NE(server_->stream->peer(), "");
  EXPECT_TRUE(client_->stream->peer().contains(':')) << client_->stream->peer();
}

}  // namespace metasrv::test
