// What simulated connections do to their users when they go wrong.
#include "io/sim/sim_streams.h"

#include <gtest/gtest.h>

#include "common/check.h"

namespace metasrv::io {
namespace {

// Sends a text, and keeps what it hears.
class Talker final : public StreamHandler {
 public:
  Talker(std::unique_ptr<Stream> with, std::string text) : stream(std::move(with)), text_(std::move(text)) {
    stream->Start(*this);
    if (!text_.empty()) stream->WantSend();
  }
  void OnReceived(std::string_view bytes) override { heard += bytes; }
  void OnWritable(std::string& out) override { out += std::exchange(text_, {}); }
  void OnClosed(StreamEnd /*end*/, const std::string& /*reason*/) override { closed = true; }

  std::unique_ptr<Stream> stream;
  std::string heard;
  bool closed = false;

 private:
  std::string text_;
};

// Sends for as long as there is room.
class Endless final : public StreamHandler {
 public:
  explicit Endless(std::unique_ptr<Stream> with) : stream_(std::move(with)) {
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

struct Heard {
  std::string text;
  bool closed = false;
  std::uint64_t digest = 0;
  Duration took;
};

// What the server hears of `text` before the connection is quiet.
Heard Tell(std::uint64_t seed, const StreamFaults& faults, const std::string& text) {
  const Endpoint port{.host = "n1", .port = 9191};
  World world(seed);
  SimStreams streams(world, faults);
  const auto listener = streams.Listen(port, world.StartLife(NodeId(1)));
  std::unique_ptr<Talker> server;
  listener->Start([&](std::unique_ptr<Stream> stream) { server = std::make_unique<Talker>(std::move(stream), ""); },
                  [] { return false; });
  const Talker client(streams.Dial(port, Actor::Harness()), text);
  while (world.StepOne()) {
  }
  CHECK(server != nullptr);
  return {server->heard, server->closed, world.digest(), world.now() - Instant()};
}

std::string Digits(std::size_t count) {
  std::string text;
  for (std::size_t i = 0; text.size() < count; ++i) text += std::to_string(i) + " ";
  return text;
}

TEST(SimStreams, ABrokenConnectionLosesTheEndOfWhatWasSaidAndNothingElse) {
  const std::string text = Digits(10'000);
  int broken = 0;
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    const Heard heard = Tell(seed, {.piece_bytes_max = 500, .cut_ppm = 20'000}, text);
    EXPECT_TRUE(text.starts_with(heard.text));
    EXPECT_EQ(heard.closed, heard.text != text) << seed;
    broken += heard.closed ? 1 : 0;
  }
  EXPECT_GT(broken, 20);
  EXPECT_LT(broken, 90);
}

TEST(SimStreams, WhoHasNoFilesAcceptsLaterByItself) {
  const Heard heard = Tell(1, {.no_files_ppm = 900'000}, "hello");
  EXPECT_EQ(heard.text, "hello");
  EXPECT_GE(heard.took, Duration::Millis(200));
}

TEST(SimStreams, WhoReadsNothingMakesTheOtherSideWait) {
  const Endpoint port{.host = "n1", .port = 9191};
  World world(1);
  SimStreams streams(world, {.piece_bytes_max = 100, .buffer_bytes = 1000});
  const auto listener = streams.Listen(port, world.StartLife(NodeId(1)));
  std::unique_ptr<Endless> server;
  listener->Start([&](std::unique_ptr<Stream> stream) { server = std::make_unique<Endless>(std::move(stream)); },
                  [] { return false; });
  const Talker deaf(streams.Dial(port, Actor::Harness(), false), "");
  while (world.StepOne()) {
  }
  ASSERT_NE(server, nullptr);
  EXPECT_EQ(server->sent, 1000U);
  EXPECT_EQ(deaf.heard, "");
  EXPECT_FALSE(deaf.closed);
}

TEST(SimStreams, TheSameSeedGivesTheSameConnection) {
  const StreamFaults faults{.piece_bytes_max = 7, .cut_ppm = 1000, .stall_ppm = 10'000};
  EXPECT_EQ(Tell(5, faults, Digits(2000)).digest, Tell(5, faults, Digits(2000)).digest);
  EXPECT_NE(Tell(5, faults, Digits(2000)).digest, Tell(6, faults, Digits(2000)).digest);
}

}  // namespace
}  // namespace metasrv::io
