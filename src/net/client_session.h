#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/time.h"
#include "net/http2.h"
#include "net/keepalive.h"
#include "net/messages.h"
#include "net/session.h"
#include "net/status.h"

namespace metasrv::net {

class ClientSession;

// How a call ended for who asked.
struct CallEnd {
  Status status;
  bool was_taken = true;  // the server may have looked at the request; false: it certainly has not
  bool was_told = false;  // the status is the server's own word
};

// What becomes of a call that was made.
class AnswerHandler {
 public:
  virtual ~AnswerHandler() = default;
  // The server has answered, but neither with a message nor with its status yet.
  virtual void OnHead() {}
  // The next message, valid during the call.
  virtual void OnMessage(std::string_view message) = 0;
  // The last call.
  virtual void OnEnd(const CallEnd& end) = 0;
};

// One gRPC call on the asking side. Lives on the thread of its session. After its end it does nothing.
class ClientCall final : private Http2Stream, public std::enable_shared_from_this<ClientCall> {
 public:
  // By ClientSession only.
  ClientCall(ClientSession& session, std::shared_ptr<AnswerHandler> handler);

  // Sends a message of `size` bytes, which `write(char* to)` writes.
  template <class Write>
  void Send(std::size_t size, Write write) {
    if (over_ || ended_) return;
    write(request_.Add(size));
    OnAdded();
  }
  void Send(std::string_view message);
  // Sends `head` and `rest` as one message; `rest` is shared with others.
  void SendShared(std::string_view head, std::shared_ptr<const std::string> rest);
  // No message follows.
  void EndRequest();
  // The handler is told that the call was cancelled, from inside.
  void Cancel();

  // Bytes of messages that have not left.
  [[nodiscard]] std::size_t waiting() const { return request_.size(); }
  // The first value of a header that came with the head or with the status.
  [[nodiscard]] std::optional<std::string_view> header(std::string_view name) const;

 private:
  friend class ClientSession;

  // Http2Stream
  void OnField(std::string_view name, std::string_view value) override;
  void OnFieldsEnd() override;
  void OnBody(std::string_view bytes) override;
  void OnLast() override {}
  void OnClosed(Http2Error error) override;
  [[nodiscard]] std::size_t body_waiting() const override { return request_.size(); }
  [[nodiscard]] bool body_ends() const override { return ended_; }
  void TakeBody(std::size_t count, std::string& out) override { request_.Take(count, out); }
  std::span<const Field> Trailers() override { return {}; }

  void OnAdded();
  [[nodiscard]] CallEnd EndOf(Http2Error error) const;
  // Tells the handler. HTTP/2 may know the call for a while yet.
  void End(const CallEnd& end);

  ClientSession& session_;
  std::int32_t id_ = 0;  // 0: the connection takes no more calls
  bool over_ = false;
  std::size_t place_ = 0;  // in the session's list
  std::shared_ptr<AnswerHandler> handler_;
  MessageQueue request_;
  bool ended_ = false;
  MessageReader answer_;
  std::vector<std::pair<std::string, std::string>> headers_;
  std::optional<int> status_;  // of gRPC
  std::string status_text_;
  std::string http_status_;
};

struct ClientOptions {
  std::string authority = {};                    // the server's name as HTTP wants it
  std::size_t message_bytes_max = SIZE_MAX / 2;  // of an answer
  Http2Options http2 = {};
};

// The asking side of one gRPC connection.
class ClientSession final : public Session {
 public:
  // Everything borrowed outlives the session.
  ClientSession(const ClientOptions& options, SessionOwner& owner);
  // Ends the calls that are open as Disconnect does.
  ~ClientSession() override;
  ClientSession(const ClientSession&) = delete;
  ClientSession& operator=(const ClientSession&) = delete;

  // Begins a call of "/package.Service/Method". Its messages follow. A connection that takes no more calls ends it
  // later.
  std::shared_ptr<ClientCall> Open(std::string_view path, std::span<const Field> headers,
                                   std::shared_ptr<AnswerHandler> handler);
  // The connection is gone: ends every call as `end` says. Requires: nothing is sent or received from now on.
  void Disconnect(const CallEnd& end);

  // See Keepalive::Tick.
  [[nodiscard]] bool TickKeepalive();

  // The other side does not speak HTTP/2.
  [[nodiscard]] bool is_broken() const { return http2_.is_broken(); }
  // A valid frame has arrived. Requests are sent only after that.
  [[nodiscard]] bool has_received_frame() const { return http2_.has_received_frame(); }

  void Receive(std::string_view bytes, Instant now) override;
  void Produce(std::size_t bytes_max, std::string& out) override;
  [[nodiscard]] bool wants_to_send() const override { return http2_.wants_to_send(); }
  // Also when the server has said that it takes no more calls and all are done.
  [[nodiscard]] bool over() const override;
  [[nodiscard]] bool idle() const override { return calls_.empty() && refused_.empty(); }
  [[nodiscard]] Instant next_timeout() const override { return Instant::Never(); }
  void OnTime(Instant /*now*/) override {}
  void SayGoodbye(bool is_final) override;

 private:
  friend class ClientCall;
  void Forget(ClientCall& call);
  void EndRefused();

  const ClientOptions options_;
  SessionOwner& owner_;
  Http2 http2_;
  Keepalive keepalive_;
  std::vector<std::shared_ptr<ClientCall>> calls_;    // that HTTP/2 knows
  std::vector<std::shared_ptr<ClientCall>> refused_;  // that it did not take
};

}  // namespace metasrv::net
