#pragma once

#include <coroutine>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "bench/task.h"
#include "io/posix/epoll_loop.h"
#include "io/posix/os_clock.h"
#include "io/posix/socket_dialer.h"
#include "rpc/client_connection.h"

namespace metasrv::bench {

// The event loop and the sockets of one client thread.
struct Network {
  explicit Network(const io::SocketSecurity& security) : dialer(sockets, security) {}

  io::OsClock clock;
  io::EpollLoop loop{clock};
  io::Sockets sockets{loop, clock};
  io::SocketDialer dialer;
  Duration timeout = Duration::Seconds(3600);  // of one call
};

// What the reader of a reply makes of one message.
enum class Reading : std::uint8_t { kMore, kEnough, kMalformed };
using ReplyReader = std::function<Reading(std::string_view message)>;

// A connection to one server, dialled again when it breaks.
class Connection {
 public:
  // `network` outlives the connection.
  Connection(Network& network, std::string address) : network_(network), address_(std::move(address)) {}

  // Every later call carries this header.
  void AddHeader(const std::string& name, const std::string& value);

  std::shared_ptr<net::ClientCall> Open(const char* method, std::shared_ptr<net::AnswerHandler> handler);
  // One call. kEnough from `read` cancels the rest of the reply. Throws OperationFailed.
  Task<> Ask(const char* method, std::string request, ReplyReader read);
  // Fails the calls in flight. Requires: not called from a task that one of them has resumed.
  void Close();

  [[nodiscard]] Network& network() { return network_; }

 private:
  Network& network_;
  const std::string address_;
  std::deque<std::pair<std::string, std::string>> headers_;  // as they are sent; HTTP/2 borrows the strings
  std::unique_ptr<rpc::ClientConnection> connection_;
  std::unique_ptr<rpc::ClientConnection> ending_;
};

// Parses a protobuf message of a reply.
[[nodiscard]] Reading ParseInto(auto& message, std::string_view bytes) {
  return message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())) ? Reading::kMore : Reading::kMalformed;
}

// "<code>: <text>".
[[nodiscard]] std::string Describe(const net::Status& status);

}  // namespace metasrv::bench
