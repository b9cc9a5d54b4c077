#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "client/connection.h"

namespace metasrv::client {

// A call that has failed, or the login before it.
struct Failure {
  std::string address;
  net::Status status;
  bool is_login = false;
  std::string tls_cause = {};  // of a login, as tls_diagnosis.h has found it

  [[nodiscard]] bool is_port_closed() const;
  // The login, TLS or the kind of port is wrong, so the same call would fail again.
  [[nodiscard]] bool is_permanent() const;
};

// "gRPC error: status: <name>, message: <text>", and a remedy if the address is likely wrong.
[[nodiscard]] std::string ErrorText(const Failure& failure);
// The text of `status`; for a refused login with the words that upstream's tools print, and a remedy.
[[nodiscard]] std::string MessageOf(const net::Status& status);

struct SessionOptions {
  Access access = Access::OfProcess();
  std::optional<Duration> timeout = {};                              // of the login, and of each call with a deadline
  std::function<std::string(const Failure&)> describe = &ErrorText;  // each program has released its own wording
  bool logs_in = true;                                               // false: the port has no handshake
  bool shares_connection = true;
  std::optional<Duration> login_timeout = {};  // instead of `timeout`
};

// Calls to one node. The first call connects and logs in. Only a call whose token the node rejects is retried, once,
// after a new login: any other failure is permanent, or the call may have taken effect. Errors are texts for the
// operator. Thread-safe; outlives its calls.
class Session {
 public:
  template <class T>
  using Callback = std::function<void(Result<T>)>;
  // An error cancels the call and becomes its result.
  template <class Reply>
  using OnReply = std::function<Done(Reply&)>;

  Session(std::string address, SessionOptions options) : address_(std::move(address)), options_(std::move(options)) {}

  // Asynchronous calls. `done` runs once: on the thread of `queue`, or at once if the call cannot start.
  template <class Reply>
  void Stream(CallQueue& queue, Call call, OnReply<Reply> on_reply, Callback<void> done) {
    auto parse = [on_reply = std::move(on_reply), reply = Reply()](std::string_view bytes) mutable -> Done {
      if (reply.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return on_reply(reply);
      return std::unexpected("the node's reply is not a valid " + reply.GetTypeName());
    };
    Send(queue, std::make_shared<Pending>(Pending{std::move(call), std::move(parse), std::move(done)}));
  }
  // For a call with one reply.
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

  // The same calls, blocking. `on_reply` runs on the caller's thread.
  template <class Reply>
  [[nodiscard]] Done Stream(Call call, OnReply<Reply> on_reply) {
    return Await<void>([&](CallQueue& queue, auto done) { Stream(queue, std::move(call), std::move(on_reply), done); });
  }
  template <class Reply>
  [[nodiscard]] Result<Reply> Ask(Call call) {
    return Await<Reply>([&](CallQueue& queue, auto done) { Ask<Reply>(queue, std::move(call), done); });
  }
  // Connects and logs in now. Blocks.
  [[nodiscard]] Done Open();

  // What the last login has brought.
  struct Login {
    Headers headers;  // for every call
    std::uint64_t server_version = 0;
  };
  [[nodiscard]] Login login() const;

 private:
  struct Pending {
    Call call;
    std::function<Done(std::string_view)> on_reply;
    Callback<void> done;
    Done consumed = {};  // the result of the last on_reply
    bool may_retry = true;
  };

  template <class T>
  static Result<T> Await(const auto& start) {
    std::optional<Result<T>> result;
    CallQueue queue;
    start(queue, Callback<T>([&result](Result<T> ended) { result = std::move(ended); }));
    while (!result) queue.RunOne();
    return *std::move(result);
  }

  void Send(CallQueue& queue, const std::shared_ptr<Pending>& pending);
  void Transmit(CallQueue& queue, const std::shared_ptr<Pending>& pending);
  void WhenLoggedIn(CallQueue& queue, Callback<void> next);
  void Handshake(CallQueue& queue);
  void EndLogin(CallQueue& queue, const Result<Login>& login);

  const std::string address_;
  const SessionOptions options_;
  mutable std::mutex mutex_;
  std::optional<Connection> connection_;  // constant once it is there
  Login login_;
  bool is_logged_in_ = false;
  std::map<CallQueue*, std::vector<Callback<void>>> waiting_;  // for the one login that runs on that queue
};

}  // namespace metasrv::client
