// Tests how the faults of simulated connections appear to their users.
#include "io/sim/sim_streams.h"

#include <gtest/gtest.h>

#include "common/check.h"

namespace metasrv::io {
namespace {

// Sends one text, and records what it receives.
class TextSender final : public StreamHandler {
 public:
  TextSender(std::unique_ptr<Stream> with, std::string text) : stream(std::move(with)), text_(std::move(text)) {
    stream->Start(*this);
    if (!text_.empty()) stream->WantSend();
  }
  void OnReceived(std::string_view bytes) override { received += bytes; }
  void OnWritable(std::string& out) override { out += std::exchange(text_, {}); }
  void OnClosed(StreamEnd /*end*/, const std::string& /*reason*/) override { closed = true; }

  std::unique_ptr<Stream> stream;
  std::string received;
  bool closed = false;

 private:
  std::string text_;
};

// Sends whenever the stream is writable.
class EndlessSender final : public StreamHandler {
 public:
  explicit EndlessSender(std::unique_ptr<Stream> with) : stream_(std::move(with)) {
    stream_->Start(*this);
    stream_->WantSend();
  }
  void OnReceived(std::string_view /*bytes*/) override {}
  void OnWritable(std::string& out) override {
    out += std::string(100, 'x');
    sent += 100;
    stream_->WantSend();
  }
  void OnClosed(StreamEnd /*end*/, const std::string& /*reason*/) override {}

  std::size_t sent = 0;

 private:
  const std::unique_ptr<Stream> stream_;
};

struct Delivery {
  std::string text;
  bool closed = false;
  std::uint64_t digest = 0;
  Duration took;
};

// Sends `text` to a server, runs until the world is idle, and returns what the server has received.
Delivery SendToServer(std::uint64_t seed, const StreamFaults& faults, const std::string& text) {
  const Endpoint port{.host = "n1", .port = 9191};
  World world(seed);
  SimStreams streams(world, faults);
  const auto listener = streams.Listen(port, world.StartLife(NodeId(1)));
  std::unique_ptr<TextSender> server;
  listener->Start([&](std::unique_ptr<Stream> stream) { server = std::make_unique<TextSender>(std::move(stream), ""); },
                  [] { return false; });
  const TextSender client(streams.Dial(port, Actor::Harness()), text);
  while (world.StepOne()) {
  }
  CHECK(server != nullptr);
  return {server->received, server->closed, world.digest(), world.now() - Instant()};
}

std::string Digits(std::size_t count) {
  std::string text;
  for (std::size_t i = 0; text.size() < count; ++i) text += std::to_string(i) + " ";
  return text;
}

TEST(SimStreams, ABrokenConnectionLosesOnlyASuffixOfTheSentBytes) {
  const std::string text = Digits(10'000);
  int broken = 0;
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    const Delivery received = SendToServer(seed, {.piece_bytes_max = 500, .cut_ppm = 20'000}, text);
    EXPECT_TRUE(text.starts_with(received.text));
    EXPECT_EQ(received.closed, received.text != text) << seed;
    broken += received.closed ? 1 : 0;
  }
  EXPECT_GT(broken, 20);
  EXPECT_LT(broken, 90);
}

TEST(SimStreams, AListenerWithoutFreeDescriptorsRetriesTheAccept) {
  const Delivery received = SendToServer(1, {.no_files_ppm = 900'000}, "hello");
  EXPECT_EQ(received.text, "hello");
  EXPECT_GE(received.took, Duration::Millis(200));
}

TEST(SimStreams, AClientThatReadsNothingBlocksTheSender) {
  const Endpoint port{.host = "n1", .port = 9191};
  World world(1);
  SimStreams streams(world, {.piece_bytes_max = 100, .buffer_bytes = 1000});
  const auto listener = streams.Listen(port, world.StartLife(NodeId(1)));
  std::unique_ptr<EndlessSender> server;
  listener->Start([&](std::unique_ptr<Stream> stream) { server = std::make_unique<EndlessSender>(std::move(stream)); },
                  [] { return false; });
  const TextSender stalled_reader(streams.Dial(port, Actor::Harness(), false), "");
  while (world.StepOne()) {
  }
  ASSERT_NE(server, nullptr);
  EXPECT_EQ(server->sent, 1000U);
  EXPECT_EQ(stalled_reader.received, "");
  EXPECT_FALSE(stalled_reader.closed);
}

TEST(SimStreams, TheSameSeedGivesTheSameConnection) {
  const StreamFaults faults{.piece_bytes_max = 7, .cut_ppm = 1000, .stall_ppm = 10'000};
  EXPECT_EQ(SendToServer(5, faults, Digits(2000)).digest, SendToServer(5, faults, Digits(2000)).digest);
  EXPECT_NE(SendToServer(5, faults, Digits(2000)).digest, SendToServer(6, faults, Digits(2000)).digest);
}

}  // namespace
}  // namespace metasrv::io
