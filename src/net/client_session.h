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

// How a call ended, as the client sees it.
struct CallEnd {
  Status status;
  bool may_have_run = true;     // false only if the server has certainly not processed the request
  bool is_from_server = false;  // the server sent `status`; false if the client derived it from a failure
};

// Receives the response to one ClientCall.
class AnswerHandler {
 public:
  virtual ~AnswerHandler() = default;
  // The response headers have arrived, but no message or status yet.
  virtual void OnHead() {}
  // Delivers the next response message, which is valid only during the call.
  virtual void OnMessage(std::string_view message) = 0;
  // The call has ended. No other callback follows.
  virtual void OnEnd(const CallEnd& end) = 0;
};

// The client side of one gRPC call. Used only on the thread of its session. After the call has ended, its methods do
// nothing.
class ClientCall final : private Http2Stream, public std::enable_shared_from_this<ClientCall> {
 public:
  // Only ClientSession creates calls.
  ClientCall(ClientSession& session, std::shared_ptr<AnswerHandler> handler);

  // Sends a message of `size` bytes, which `write(char* to)` writes.
  template <class Write>
  void Send(std::size_t size, Write write) {
    if (over_ || ended_) return;
    write(request_.Add(size));
    OnAdded();
  }
  void Send(std::string_view message);
  // Sends `head` and `rest` as one message. `rest` may be shared with other calls.
  void SendShared(std::string_view head, std::shared_ptr<const std::string> rest);
  // Half-closes the call: no request message follows.
  void EndRequest();
  // Cancels the call. The handler's OnEnd runs before Cancel returns.
  void Cancel();

  // Returns the bytes of request messages that are not sent yet.
  [[nodiscard]] std::size_t waiting() const { return request_.size(); }
  // Returns the first value of a response header or trailer.
  [[nodiscard]] std::optional<std::string_view> header(std::string_view name) const;

 private:
  friend class ClientSession;

  // Http2Stream
  void OnField(std::string_view name, std::string_view value) override;
  void OnFieldsEnd() override;
  void OnBody(std::string_view bytes) override;
  void OnEndStream() override;
  void OnClosed(Http2Error error) override;
  [[nodiscard]] std::size_t body_waiting() const override { return request_.size(); }
  [[nodiscard]] bool body_ends() const override { return ended_; }
  void TakeBody(std::size_t count, std::string& out) override { request_.Take(count, out); }
  std::span<const Field> Trailers() override { return {}; }

  void OnAdded();
  [[nodiscard]] CallEnd EndOf(Http2Error error) const;
  // Reports `end` to the handler. The HTTP/2 stream may stay open a while longer.
  void End(const CallEnd& end);

  ClientSession& session_;
  std::int32_t id_ = 0;    // the HTTP/2 stream id; 0 if the connection refused the call
  bool over_ = false;      // the handler has been notified of the end
  std::size_t index_ = 0;  // the position in ClientSession::calls_
  std::shared_ptr<AnswerHandler> handler_;
  MessageQueue request_;
  bool ended_ = false;  // the request is complete
  MessageReader answer_;
  std::vector<std::pair<std::string, std::string>> headers_;
  std::optional<int> status_;  // the value of grpc-status, once it has arrived
  std::string status_text_;
  std::string http_status_;
};

struct ClientOptions {
  std::string authority = {};                    // the server's name, sent as :authority
  std::size_t message_bytes_max = SIZE_MAX / 2;  // the largest response message that is accepted
  Http2Options http2 = {};
};

// The client side of one gRPC connection.
class ClientSession final : public Session {
 public:
  // `owner` must outlive the session.
  ClientSession(const ClientOptions& options, SessionOwner& owner);
  // Ends the open calls, as Disconnect does.
  ~ClientSession() override;
  ClientSession(const ClientSession&) = delete;
  ClientSession& operator=(const ClientSession&) = delete;

  // Begins a call of "/package.Service/Method"; the caller then sends its messages. If the connection accepts no more
  // calls, the call fails later, not inside Open.
  std::shared_ptr<ClientCall> Open(std::string_view path, std::span<const Field> headers,
                                   std::shared_ptr<AnswerHandler> handler);
  // Ends every open call with `end`, because the connection is lost. Requires: nothing is sent or received from now on.
  void Disconnect(const CallEnd& end);

  // See Keepalive::Tick.
  [[nodiscard]] bool TickKeepalive();

  // Whether the server has violated the protocol, or does not speak HTTP/2 at all.
  [[nodiscard]] bool is_broken() const { return http2_.is_broken(); }
  // Whether a valid frame has arrived. Requests are sent only after that.
  [[nodiscard]] bool has_received_frame() const { return http2_.has_received_frame(); }

  void Receive(std::string_view bytes, Instant now) override;
  void Produce(std::size_t bytes_max, std::string& out) override;
  [[nodiscard]] bool wants_to_send() const override { return http2_.wants_to_send(); }
  // The session is also over when the server has sent GOAWAY and all calls have ended.
  [[nodiscard]] bool over() const override;
  [[nodiscard]] bool idle() const override { return calls_.empty() && refused_.empty(); }
  [[nodiscard]] Instant next_timeout() const override { return Instant::Never(); }
  void OnTime(Instant /*now*/) override {}
  void AnnounceClose(bool is_final) override;

 private:
  friend class ClientCall;
  void Forget(ClientCall& call);
  // Fails the calls in `refused_`.
  void EndRefused();

  const ClientOptions options_;
  SessionOwner& owner_;
  Http2 http2_;
  Keepalive keepalive_;
  std::vector<std::shared_ptr<ClientCall>> calls_;    // calls that have an HTTP/2 stream
  std::vector<std::shared_ptr<ClientCall>> refused_;  // calls that got no stream, and have yet to be failed
};

}  // namespace metasrv::net
