#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/time.h"
#include "net/client_session.h"
#include "net/server_session.h"

// Connects a gRPC client session to a server session without a socket. The test moves the bytes between them.
namespace metasrv::test {

// Records what a client has received on one call.
class RecordedAnswer final : public net::AnswerHandler {
 public:
  void OnHead() override { has_head = true; }
  void OnMessage(std::string_view message) override { messages.emplace_back(message); }
  void OnEnd(const net::CallEnd& how) override { end = how; }

  [[nodiscard]] bool ended() const { return end.has_value(); }
  [[nodiscard]] const net::Status& status() const { return end.value().status; }

  bool has_head = false;
  std::vector<std::string> messages;
  std::optional<net::CallEnd> end;
};

// A call that a test has started, and what the client has received on it.
struct StartedCall {
  std::shared_ptr<RecordedAnswer> answer = std::make_shared<RecordedAnswer>();
  std::shared_ptr<net::ClientCall> call;
};

// One connection: a client session and the server session that it talks to.
class Connection final {
 public:
  // The arguments must outlive the connection.
  Connection(const net::ServerOptions& options, const net::Methods& methods, net::Intake& intake)
      : client(net::ClientOptions{.authority = "test"}, owner_),
        server(options, methods, intake, owner_, "10.0.0.1:5") {}

  // Starts a call. With a `request`, sends it and half-closes; otherwise the request stream stays open.
  StartedCall Call(const std::string& path, const std::optional<std::string>& request,
                   std::vector<net::Field> headers = {}) {
    StartedCall made;
    made.call = client.Open(path, headers, made.answer);
    if (request) {
      made.call->Send(*request);
      made.call->EndRequest();
    }
    return made;
  }

  // Moves bytes in both directions, `chunk_bytes` at a time, until neither side has anything to send.
  void Settle(std::size_t chunk_bytes = SIZE_MAX) {
    while (ToServer(chunk_bytes) || ToClient(chunk_bytes)) {
    }
  }
  // Delivers the client's pending output to the server. Returns false if there was none.
  bool ToServer(std::size_t chunk_bytes = SIZE_MAX) {
    return Carry(client, chunk_bytes, [this](std::string_view bytes) { server.Receive(bytes, now); });
  }
  // Delivers the server's pending output to the client, limited by `bytes_max`. Returns false if there was none.
  bool ToClient(std::size_t chunk_bytes = SIZE_MAX, std::size_t bytes_max = SIZE_MAX / 2) {
    return Carry(
        server, chunk_bytes, [this](std::string_view bytes) { client.Receive(bytes, now); }, bytes_max);
  }

 private:
  class Owner final : public net::SessionOwner {
   public:
    void WantSend() override {}
  };
  Owner owner_;

  template <class Receive>
  static bool Carry(net::Session& from, std::size_t chunk_bytes, Receive receive,
                    std::size_t bytes_max = SIZE_MAX / 2) {
    std::string bytes;
    from.Produce(bytes_max, bytes);
    for (std::size_t at = 0; at < bytes.size(); at += std::min(chunk_bytes, bytes.size() - at)) {
      receive(std::string_view(bytes).substr(at, chunk_bytes));
    }
    return !bytes.empty();
  }

 public:
  Instant now;
  net::ClientSession client;
  net::ServerSession server;
};

}  // namespace metasrv::test
