#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "client/connection.h"
#include "io/mutex.h"

namespace metasrv::client {

// Describes a failed call, or the failed login that preceded it.
struct Failure {
  std::string address;
  net::Status status;
  bool is_login = false;
  std::string tls_cause = {};  // why TLS failed during a login, if DiagnoseTls found a cause

  [[nodiscard]] bool is_port_closed() const;
  // Returns true if the credentials, the TLS settings or the kind of port are wrong, so that a retry would fail too.
  [[nodiscard]] bool is_permanent() const;
};

// Returns "gRPC error: status: <name>, message: <text>", and a remedy if the address is probably wrong.
[[nodiscard]] std::string ErrorText(const Failure& failure);
// Returns the text of `status`. For a rejected login, it appends the words that upstream's tools print, and a remedy.
[[nodiscard]] std::string MessageOf(const net::Status& status);

struct SessionOptions {
  Access access = Access::OfProcess();
  // The timeout of the login, and of each call that has a deadline.
  std::optional<Duration> timeout = {};
  // Formats errors. Each program keeps the wording of its upstream counterpart.
  std::function<std::string(const Failure&)> describe = &ErrorText;
  bool logs_in = true;                         // false for a port that has no handshake
  bool shares_connection = true;               // the TCP connection may be shared with other sessions
  std::optional<Duration> login_timeout = {};  // overrides `timeout` for the login
  std::optional<int> message_bytes_max = {};   // of each request and each reply; unset: no limit
};

// Makes authenticated gRPC calls to one node, for the command-line tools. The first call connects and logs in.
//
// A call is retried only if the node rejects its token, and then once, after a new login. After any other failure,
// either a retry would fail too or the call may have taken effect. Errors are messages for the operator. Thread-safe.
// The session must outlive its calls.
class Session {
 public:
  template <class T>
  using Callback = std::function<void(Result<T>)>;
  // Receives each reply. If it returns an error, the call is cancelled and that error becomes its result.
  template <class Reply>
  using OnReply = std::function<Done(Reply&)>;

  Session(std::string address, SessionOptions options) : address_(std::move(address)), options_(std::move(options)) {}

  // Starts a call asynchronously. `done` runs exactly once: on the thread of `queue`, or immediately if the call cannot
  // start.
  template <class Reply>
  void Stream(CallQueue& queue, Call call, OnReply<Reply> on_reply, Callback<void> done) {
    auto parse = [on_reply = std::move(on_reply), reply = Reply()](std::string_view bytes) mutable -> Done {
      if (reply.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return on_reply(reply);
      return std::unexpected("the node's reply is not a valid " + reply.GetTypeName());
    };
    Send(queue, std::make_shared<PendingCall>(PendingCall{std::move(call), std::move(parse), std::move(done)}));
  }
  // Like Stream, for a call that has a single reply.
  template <class Reply>
  void Ask(CallQueue& queue, Call call, Callback<Reply> done) {
    const auto result = std::make_shared<Result<Reply>>(std::unexpect, "the node ended the call without a reply");
    const auto keep = [result](Reply& reply) -> Done {
      *result = std::move(reply);
      return {};
    };
    Stream<Reply>(queue, std::move(call), keep, [result, done = std::move(done)](const Done& ended) {
      done(ended ? std::move(*result) : std::unexpected(ended.error()));
    });
  }

  // These are the blocking forms of Stream and Ask. `on_reply` runs on the caller's thread.
  template <class Reply>
  [[nodiscard]] Done Stream(Call call, OnReply<Reply> on_reply) {
    return Await<void>([&](CallQueue& queue, auto done) { Stream(queue, std::move(call), std::move(on_reply), done); });
  }
  template <class Reply>
  [[nodiscard]] Result<Reply> Ask(Call call) {
    return Await<Reply>([&](CallQueue& queue, auto done) { Ask<Reply>(queue, std::move(call), done); });
  }
  // Connects and logs in without waiting for the first call. Blocks.
  [[nodiscard]] Done Open();

  // The result of the most recent login.
  struct Login {
    Headers headers;  // the auth token, which every call sends
    std::uint64_t server_version = 0;
  };
  [[nodiscard]] Login login() const;

 private:
  struct PendingCall {
    Call call;
    std::function<Done(std::string_view)> on_reply;
    Callback<void> done;
    Done consumed = {};     // the result of the last on_reply
    bool may_retry = true;  // false after the first reply, and after one retry
  };

  template <class T>
  static Result<T> Await(const auto& start) {
    std::optional<Result<T>> result;
    CallQueue queue;
    start(queue, Callback<T>([&result](Result<T> ended) { result = std::move(ended); }));
    while (!result) queue.RunOne();
    return *std::move(result);
  }

  void Send(CallQueue& queue, const std::shared_ptr<PendingCall>& pending);
  void Transmit(CallQueue& queue, const std::shared_ptr<PendingCall>& pending);
  void WhenLoggedIn(CallQueue& queue, Callback<void> next);
  void Handshake(CallQueue& queue);
  void EndLogin(CallQueue& queue, const Result<Login>& login);

  const std::string address_;
  const SessionOptions options_;
  mutable io::Mutex mutex_;
  std::optional<Connection> connection_;  // set once, under the mutex; later reads need no lock
  Login login_ ABSL_GUARDED_BY(mutex_);
  bool is_logged_in_ ABSL_GUARDED_BY(mutex_) = false;
  // The callbacks that wait for a login. Each queue runs at most one login at a time.
  std::map<CallQueue*, std::vector<Callback<void>>> waiting_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace metasrv::client
