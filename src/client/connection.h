#pragma once

#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "client/access.h"
#include "common/time.h"
#include "io/connection_fault.h"
#include "net/status.h"

namespace metasrv::client {

template <class T>
using Result = std::expected<T, std::string>;
using Done = Result<void>;  // success, or an error message
using Headers = std::map<std::string, std::string>;

// Drops gRPC's own log lines unless GRPC_VERBOSITY or GRPC_TRACE is set. They are redundant, because each failure is
// reported to its caller. Requires: called before there are other threads.
void SilenceGrpcLog();

// Returns why a call has failed. gRPC has one code for all failed connections, so this function alone reads its text.
[[nodiscard]] io::ConnectionFault FaultOf(const net::Status& status);

// One gRPC call: one request, and any number of replies.
struct Call {
  const char* method = "";  // "/package.Service/Method"
  std::string request;      // the serialized protobuf message
  Headers headers = {};
  bool has_deadline = true;  // false for a stream that may run indefinitely
  // Optional. Receives the server's response headers before the first reply.
  std::function<void(const Headers&)> on_headers = {};
};

// A completion queue for gRPC calls. It runs their callbacks on the one thread that calls RunOne. A call reads its next
// reply only after the callback for the previous one has returned, so a slow consumer applies backpressure to the
// server.
class CallQueue {
 public:
  CallQueue();
  // Closes the queue and runs the remaining callbacks.
  ~CallQueue();

  // Waits for one event of one call and handles it. Returns false after `timeout`, or if the queue is closed and all
  // its calls have ended.
  bool RunOne(std::optional<Duration> timeout = std::nullopt) noexcept;
  // Makes the present or the next RunOne return. Thread-safe.
  void Wake();
  // Cancels the running calls and all later ones. Thread-safe.
  void Close();

 private:
  friend class Connection;
  struct Impl;
  const std::unique_ptr<Impl> impl_;
};

// A gRPC channel, which connects at its first call. It ignores proxy variables, and
// detects a dead link with pings. Thread-safe.
class Connection {
 public:
  // If `is_shared`, the channel may share its TCP connection with other channels to this address.
  // A call whose request or reply is longer than `message_bytes_max` fails.
  // Errors: an invalid address, or an unusable TLS file.
  [[nodiscard]] static Result<Connection> Open(const std::string& address, const Access& access, bool is_shared,
                                               std::optional<int> message_bytes_max);

  // Starts a call. `on_reply` returns false to cancel the call. `on_end` runs exactly once; if the queue is closed, it
  // runs before Start returns.
  void Start(CallQueue& queue, const Call& call, std::optional<Duration> timeout,
             std::function<bool(std::string_view)> on_reply, std::function<void(const net::Status&)> on_end) const;

 private:
  struct Stub;
  std::shared_ptr<Stub> stub_;
};

}  // namespace metasrv::client
