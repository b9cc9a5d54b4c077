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
#include "net/status.h"

namespace metasrv::client {

template <class T>
using Result = std::expected<T, std::string>;
using Done = Result<void>;
using Headers = std::map<std::string, std::string>;

// Drops gRPC's own log lines unless GRPC_VERBOSITY or GRPC_TRACE asks for them, because each failure reaches its
// caller. Requires: called before there are other threads.
void SilenceGrpcLog();

// One gRPC call: one request, and any number of replies.
struct Call {
  const char* method = "";  // "/package.Service/Method"
  std::string request;      // serialized
  Headers headers = {};
  bool has_deadline = true;                             // false for a stream that takes as long as it needs
  std::function<void(const Headers&)> on_headers = {};  // optional; gets the server's, before any reply
};

// Runs the callbacks of its calls on the one thread that calls RunOne. A call reads its next reply only after the
// callback of the previous one has returned, so a slow consumer slows the server.
class CallQueue {
 public:
  CallQueue();
  // Closes, and runs the remaining callbacks.
  ~CallQueue();

  // Waits for one step of one call. False after `timeout`, and when the queue is closed and its calls have ended.
  bool RunOne(std::optional<Duration> timeout = std::nullopt) noexcept;
  // Cancels the running calls and all later ones. Thread-safe.
  void Close();

 private:
  friend class Connection;
  struct Impl;
  const std::unique_ptr<Impl> impl_;
};

// A gRPC channel, which connects at its first call. It ignores proxy variables, accepts replies of any size, and
// detects a dead link with pings. Thread-safe.
class Connection {
 public:
  // `is_shared`: with other channels to this address. Errors: an invalid address, or an unusable TLS file.
  [[nodiscard]] static Result<Connection> Open(const std::string& address, const Access& access, bool is_shared);

  // `on_reply` returns false to cancel the call. `on_end` runs once; on a closed queue, before Start returns.
  void Start(CallQueue& queue, const Call& call, std::optional<Duration> timeout,
             std::function<bool(std::string_view)> on_reply, std::function<void(const net::Status&)> on_end) const;

 private:
  struct Stub;
  std::shared_ptr<Stub> stub_;
};

}  // namespace metasrv::client
