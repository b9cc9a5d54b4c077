#pragma once

#include <coroutine>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "io/real/posix/epoll_loop.h"
#include "io/real/posix/os_clock.h"
#include "io/real/posix/socket_dialer.h"
#include "loadgen/spawn.h"
#include "rpc/client_connection.h"

namespace metasrv::loadgen {

// The event loop and the sockets of one client thread.
struct Network {
  explicit Network(const io::SocketSecurity& security) : dialer(sockets, security) {}

  io::OsClock clock;
  io::EpollLoop loop{clock};
  io::Sockets sockets{loop, clock};
  io::SocketDialer dialer;
  Duration timeout = Duration::Seconds(3600);  // the timeout of each call
};

// A ReplyReader's verdict on one message: continue reading, cancel the rest of the reply, or fail the call.
enum class ReplyVerdict : std::uint8_t { kMore, kEnough, kMalformed };
// Receives each message of a call's reply.
using ReplyReader = std::function<ReplyVerdict(std::string_view message)>;

// A gRPC connection of the load generators to one server. After it breaks, the next call dials again.
class Connection {
 public:
  // `network` must outlive the connection.
  Connection(Network& network, std::string address) : network_(network), address_(std::move(address)) {}

  // Adds a header to every later call.
  void AddHeader(const std::string& name, const std::string& value);

  // Starts a call whose messages the caller sends. Dials first if there is no connection.
  std::shared_ptr<net::ClientCall> Open(const char* method, std::shared_ptr<net::AnswerHandler> handler);
  // Makes one call and passes each reply message to `read`. If `read` returns kEnough, the rest of the reply is
  // cancelled. Aborts if the call fails.
  Task<> Ask(const char* method, std::string request, ReplyReader read);
  // Like Ask, for a stream of requests. It sends them when the response headers have come, as Databend's client does.
  Task<> Stream(const char* method, std::vector<std::string> requests, ReplyReader read);
  // Closes the connection, which fails the calls in flight. Requires: not called from a task that one of these calls
  // has resumed.
  void Close();

  [[nodiscard]] Network& network() { return network_; }

 private:
  Network& network_;
  const std::string address_;
  // Already encoded; the HTTP/2 session borrows the strings.
  std::deque<std::pair<std::string, std::string>> headers_;
  std::unique_ptr<rpc::ClientConnection> connection_;
  std::unique_ptr<rpc::ClientConnection> closing_connection_;  // a broken connection, kept until its calls have ended
};

// Parses one reply message into the protobuf `message`. Returns kMore, or kMalformed if that fails.
[[nodiscard]] ReplyVerdict ParseInto(auto& message, std::string_view bytes) {
  return message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())) ? ReplyVerdict::kMore
                                                                              : ReplyVerdict::kMalformed;
}

// Formats a status as "<code>: <text>".
[[nodiscard]] std::string Describe(const net::Status& status);

}  // namespace metasrv::loadgen
