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

// Returns the status of an open call that the server answers with these headers alone.
net::Status StatusAfter(const std::string& headers) {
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

  client.Receive(Frame(kHeaders, kEndOfStreamAndHeaders, 1, headers), Instant());
  client.Produce(1000, sent);
  return answer->ended() ? answer->status() : net::Status{net::Code::kOk, "the call has not ended"};
}

TEST(ClientSession, EndsAnOpenCallThatTheServerHasAnsweredWithoutAReset) {
  const net::Status status = StatusAfter(Literal(":status", "200") + Literal("grpc-status", "12"));
  EXPECT_EQ(status.code, net::Code::kUnimplemented) << status.text;
}

TEST(ClientSession, MapsTheHttpStatusOfAProxyAsGrpcDoes) {
  using enum net::Code;
  const std::pair<std::string, net::Code> cases[] = {
      {"400", kInternal},    {"401", kUnauthenticated}, {"403", kPermissionDenied}, {"404", kUnimplemented},
      {"429", kUnavailable}, {"503", kUnavailable},     {"500", kUnknown}};
  for (const auto& [http, code] : cases) {
    const net::Status status = StatusAfter(Literal(":status", http));
    EXPECT_EQ(status.code, code) << status.text;
    EXPECT_TRUE(status.text.ends_with(http)) << status.text;
  }
}

}  // namespace
}  // namespace metasrv::test
