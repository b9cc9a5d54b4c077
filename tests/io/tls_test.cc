#include "io/real/posix/tls.h"

#include <gtest/gtest.h>
#include <malloc.h>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "tests/support/tls_pems.h"

namespace metasrv::test {
namespace {

// Passes the pending output of `from` to `to` in chunks, and returns the decrypted text.
std::string Deliver(io::TlsLayer& from, io::TlsLayer& to, std::size_t chunk_bytes = SIZE_MAX) {
  std::string wire;
  from.TakeOutput(wire);
  std::string plain;
  for (std::string_view rest = wire; !rest.empty(); rest.remove_prefix(std::min(chunk_bytes, rest.size()))) {
    EXPECT_TRUE(to.Receive(rest.substr(0, chunk_bytes), plain).has_value());
  }
  return plain;
}

struct Pair {
  explicit Pair(const PeerSecurity& security, std::size_t chunk_bytes = SIZE_MAX)
      : client(io::TlsLayer::Connect(security.client.credentials(), "localhost")),
        server(io::TlsLayer::Accept(security.server.credentials())) {
    for (int round = 0; round < 3; ++round) {
      Deliver(*client, *server, chunk_bytes);
      Deliver(*server, *client, chunk_bytes);
    }
    EXPECT_TRUE(client->ready() && server->ready());
  }

  std::unique_ptr<io::TlsLayer> client;
  std::unique_ptr<io::TlsLayer> server;
};

std::size_t HeapBytes() { return mallinfo2().uordblks + mallinfo2().hblkhd; }

TEST(TlsLayer, RecordsMayArriveInChunksOfAnySize) {
  const std::string text(40'000, 'x');
  for (const std::size_t chunk_bytes : {1, 7, 16'384, 20'000}) {
    const Pair pair(MutualTls(), chunk_bytes);
    pair.client->Send(text);
    EXPECT_EQ(Deliver(*pair.client, *pair.server, chunk_bytes), text) << chunk_bytes;
  }
}

TEST(TlsLayer, AClientWithoutAnExpectedNameTrustsNoServer) {
  const PeerSecurity security = MutualTls();
  const auto client = io::TlsLayer::Connect(security.client.credentials(), "");
  const auto server = io::TlsLayer::Accept(security.server.credentials());
  Deliver(*client, *server);
  std::string wire;
  server->TakeOutput(wire);
  std::string plain;
  EXPECT_FALSE(client->Receive(wire, plain).has_value());
}

TEST(TlsLayer, AnIdleConnectionKeepsNoBufferOfALargeMessage) {
  constexpr std::size_t kPairs = 10;
  const PeerSecurity security = MutualTls();
  const std::string text(std::size_t{256} << 10U, 'x');
  std::vector<Pair> pairs;
  while (pairs.size() < kPairs) pairs.emplace_back(security);
  const std::size_t before = HeapBytes();
  for (const Pair& pair : pairs) {
    pair.server->Send(text);
    EXPECT_EQ(Deliver(*pair.server, *pair.client), text);
  }
  EXPECT_LE(HeapBytes(), before + kPairs * 4096);
}

}  // namespace
}  // namespace metasrv::test
