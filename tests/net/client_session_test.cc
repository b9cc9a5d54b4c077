// Tests the client session against servers that respond differently from this project's server.
#include <gtest/gtest.h>

#include "tests/net/call_world.h"

namespace metasrv::test {
namespace {

class Owner final : public net::SessionOwner {
 public:
  void WantSend() override {}
};

// Encodes an HTTP/2 frame.
// Requires: the payload is shorter than 128 bytes.
std::string Frame(char type, char flags, char stream, const std::string& payload) {
  return std::string{0, 0, static_cast<char>(payload.size()), type, flags, 0, 0, 0, stream} + payload;
}

// Encodes a header as an HPACK literal without indexing.
std::string Literal(const std::string& name, const std::string& value) {
  return std::string{0, static_cast<char>(name.size())} + name + static_cast<char>(value.size()) + value;
}

TEST(ClientSession, EndsAnOpenCallThatTheServerHasAnsweredWithoutAReset) {
  constexpr char kHeaders = 1;
  constexpr char kSettings = 4;
  constexpr char kEndOfStreamAndHeaders = 5;
  Owner owner;
  const auto answer = std::make_shared<RecordedAnswer>();
  net::ClientSession client({.authority = "test"}, owner);
  client.Receive(Frame(kSettings, 0, 0, ""), Instant());
  client.Open("/unknown", {}, answer)->Send("the first of many");
  std::string sent;
  client.Produce(1000, sent);

  const std::string trailers = Literal(":status", "200") + Literal("grpc-status", "12");
  client.Receive(Frame(kHeaders, kEndOfStreamAndHeaders, 1, trailers), Instant());
  client.Produce(1000, sent);

  ASSERT_TRUE(answer->ended());
  EXPECT_EQ(answer->status().code, net::Code::kUnimplemented) << answer->status().text;
}

}  // namespace
}  // namespace metasrv::test
