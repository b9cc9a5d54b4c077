#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/time.h"
#include "net/http2.h"
#include "net/messages.h"
#include "net/request_head.h"
#include "net/status.h"

namespace metasrv::net {

class ServerSession;

// A flag that tells work on another thread that its call is over.
using Cancelled = std::shared_ptr<const std::atomic<bool>>;

// Receives the events of one streaming call, on the server side.
class CallHandler {
 public:
  virtual ~CallHandler() = default;
  // While this returns false, request messages wait under flow control. ServerCall::ResumeMessages checks it again.
  [[nodiscard]] virtual bool WantsMessage() const { return true; }
  // Delivers the next request message, which is valid only during the call. Called only while ServerCall::has_capacity.
  virtual void OnMessage(std::string_view /*message*/) {}
  // The client sends no more messages.
  virtual void OnRequestEnd() {}
  // The send queue has drained enough for more messages. Called while the session produces output, so it must be quick.
  virtual void OnWritable() {}
  // The connection is about to send all that is queued, and could send `bytes` more. A handler that sends only here
  // queues at most one message for a client that stops reading. It must be quick, and must not end the call.
  virtual void OnPull(std::size_t /*bytes*/) {}
  // The call is over: the whole response was sent, the client has gone, or the deadline has passed. No other callback
  // follows.
  virtual void OnOver(bool /*was_answered*/) {}
};

// The server side of one gRPC call. The code that answers it shares ownership, and need not check whether the client is
// still there: output for a client that has gone is dropped. Used only on the thread of its session.
//
// A response consists of headers, messages and a status. The headers are sent with the first message. A call that fails
// before that gets a Trailers-Only response (grpc-api.md §1.3).
class ServerCall final : private Http2Stream, public std::enable_shared_from_this<ServerCall> {
 public:
  // Only ServerSession creates calls.
  ServerCall(ServerSession& session, std::int32_t id);
  ~ServerCall();
  ServerCall(const ServerCall&) = delete;
  ServerCall& operator=(const ServerCall&) = delete;

  // --- The request
  // Unusually large headers are available only while the method is being called.
  [[nodiscard]] const RequestHead& head() const { return head_; }
  // Returns the client's address, such as "10.0.0.1:5" or "[::1]:5". It also identifies the connection among the open
  // ones.
  [[nodiscard]] const std::string& peer() const { return *peer_; }
  // See io::Stream::has_tls and io::Stream::has_node_certificate.
  [[nodiscard]] bool has_tls() const;
  [[nodiscard]] bool has_node_certificate() const;
  // Counts `bytes` for the decoded request until the call ends. Returns false if large requests have used up the port's
  // limit; the caller must then reject this request. Small requests always pass.
  [[nodiscard]] bool Reserve(std::size_t bytes);

  // --- The response
  // Adds a response header, which also goes into a Trailers-Only response. Requires: the headers are not sent yet, and
  // `name` has static lifetime.
  void AddHeader(std::string_view name, std::string value);
  void SendHead();
  // Sends a message of `size` bytes, which `write(char* to)` writes.
  template <class Write>
  void Send(std::size_t size, Write write) {
    if (!listening()) return;
    if (!head_sent_) SendHead();
    write(answer_.Add(size));
    OnAdded(kMessageHead + size);
  }
  void Send(std::string_view message);
  // Sends a message whose memory is shared with other calls.
  void SendShared(std::shared_ptr<const std::string> message);
  // Sends messages that already have their gRPC prefixes (AppendMessageHead).
  void SendFramed(std::string messages);
  // Asks for a call of CallHandler::OnPull, as soon as the connection can send for this call.
  void RequestPull();
  // Whether the client has read enough of its other responses for this one to be built.
  [[nodiscard]] bool may_answer() const;
  // Runs `answer` once, when may_answer() becomes true or the call is over. Requires: this call has no other postponed
  // function.
  void Postpone(std::move_only_function<void()> answer);
  // Ends the call with `status`. Only the first End has an effect.
  void End(const Status& status = {});
  // Like End, and tells the client that no method has seen the request (kNotRunHeader).
  void Refuse(const Status& status);

  // Sets the handler for all further events, and for request messages that arrived earlier. Requires: no handler was
  // set.
  void SetHandler(std::shared_ptr<CallHandler> handler);
  // Records how much memory the handler keeps while it waits for the client. That memory counts as backlog.
  void SetHandlerBytes(std::size_t bytes);
  // Whether a further request message has arrived completely, so that the handler can take both together.
  [[nodiscard]] bool has_next_message() const { return request_.HasNext(); }
  // Reports that the handler's WantsMessage may have become true.
  void ResumeMessages();
  // Whether the client is still there and the response has not ended.
  [[nodiscard]] bool listening() const { return session_ != nullptr && !ended_; }
  // Returns a flag that is set when the client has gone or its deadline has passed.
  [[nodiscard]] Cancelled cancelled();
  // Whether the call is listening() and its send queue is short enough for another message.
  [[nodiscard]] bool has_capacity() const;

  // --- The connection that carries the call
  // From now on the server pings the client, and closes the connection when the client stays silent (keepalive.h).
  void StartKeepalive();
  // Sends GOAWAY: open calls finish, further ones need a new connection.
  void DrainConnection();

 private:
  friend class ServerSession;

  // Http2Stream
  void OnField(std::string_view name, std::string_view value) override;
  void OnFieldsEnd() override;
  void OnBody(std::string_view bytes) override;
  void OnEndStream() override;
  void OnClosed(Http2Error error) override;
  void FillBody(std::size_t bytes) override;
  [[nodiscard]] std::size_t body_waiting() const override { return answer_.size(); }
  [[nodiscard]] bool body_ends() const override { return ended_; }
  void TakeBody(std::size_t count, std::string& out) override;
  std::span<const Field> Trailers() override { return {trailers_.data(), trailer_count_}; }

  [[nodiscard]] bool streams_requests() const { return head_.method() != nullptr && head_.method()->open; }
  void DispatchUnary();  // passes the request's only message to the method; requires that it has arrived
  void ReadMessages();   // passes request messages to the handler while has_capacity()
  void DropRequest();
  // Reports the request's memory to the port's Intake, which may then reject this call or another one.
  void CountRequest();
  // Reports the response's memory to the port's Backlog.
  void CountAnswer();
  // Releases what Reserve has counted, and returns the number of bytes.
  std::size_t ReleaseReserved();
  // Counts the decoded request as backlog, because from now on the client's pace decides how long it lives.
  void MoveReservedToBacklog();
  // Like End, but keeps the reservation, because work for the call may continue.
  void SendStatus(const Status& status);
  // Cancels and releases everything that works for the call.
  void StopWork(bool was_answered);
  // Returns the received bytes to the flow-control window, so that the client may send as many again.
  void ReplenishWindow();
  void OnAdded(std::size_t bytes);
  // Replaces the session's estimate for this response with its real size, or that of its first streamed part. Only the
  // first call has an effect.
  void ReportAnswerSize(std::size_t answer_bytes);
  void FillTrailers(const Status& status);
  void SendStatusOnly();

  ServerSession* session_;  // null once the stream has closed
  const std::shared_ptr<const std::string> peer_;
  const std::int32_t id_;
  std::size_t index_ = 0;  // the position in ServerSession::calls_

  RequestHead head_;
  bool has_head_ = false;
  Instant deadline_ = Instant::Never();
  MessageReader request_;
  std::size_t held_bytes_ = 0;        // the request's memory, as counted in the session
  std::size_t unconsumed_bytes_ = 0;  // received bytes not yet returned to the flow-control window
  bool request_ended_ = false;
  bool is_dispatched_ = false;  // the method has seen the request
  bool is_over_limit_ = false;  // the port had too many calls when this one began
  std::size_t reserved_bytes_ = 0;
  std::shared_ptr<std::size_t> reserved_in_;  // the port's total of reserved bytes
  std::size_t retained_bytes_ = 0;            // memory of the decoded request and the status text, counted as backlog
  std::size_t handler_bytes_ = 0;
  std::size_t backlog_bytes_ = 0;  // the total that this call has reported to the Backlog
  std::shared_ptr<CallHandler> handler_;
  std::move_only_function<void()> postponed_;
  std::shared_ptr<std::atomic<bool>> cancelled_;  // created on demand
  std::optional<std::size_t> expected_bytes_;     // the estimated size of the response, while it is being built

  std::vector<std::pair<std::string_view, std::string>> headers_;  // response headers
  bool head_sent_ = false;
  bool ended_ = false;
  MessageQueue answer_;
  std::string status_number_;
  std::string status_text_;
  std::array<Field, 2> trailers_;
  std::size_t trailer_count_ = 0;
  // The session's count of abandoned calls. Set while this call is one of them: its client has gone, but work for it
  // continues.
  std::shared_ptr<std::size_t> abandoned_;
};

}  // namespace metasrv::net
