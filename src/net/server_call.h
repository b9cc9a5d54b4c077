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

// Tells work on another thread that its call is over.
using Cancelled = std::shared_ptr<const std::atomic<bool>>;

// What happens to one call that is more than a question and an answer.
class CallHandler {
 public:
  virtual ~CallHandler() = default;
  // While false, messages wait under flow control; ServerCall::ResumeMessages asks again.
  [[nodiscard]] virtual bool WantsMessage() const { return true; }
  // The next message of the client, valid during the call. Comes only when there is room for an answer.
  virtual void OnMessage(std::string_view /*message*/) {}
  // The client sends no more messages.
  virtual void OnRequestEnd() {}
  // Enough of what was sent has left: more may follow. Called from inside of sending, so that it must be quick.
  virtual void OnRoom() {}
  // The last call: all of the answer has left, the client has gone, or its deadline has passed.
  virtual void OnOver(bool /*was_answered*/) {}
};

// One gRPC call on the answering side. Whoever is to answer shares it and need not know whether the client is still
// there: what nobody waits for is not sent. Lives on the thread of its session.
//
// An answer is a head, messages and a status. The head leaves with the first message; a call that fails before that is
// answered by its status alone (grpc-api.md §1.3).
class ServerCall final : private Http2Stream, public std::enable_shared_from_this<ServerCall> {
 public:
  // By ServerSession only.
  ServerCall(ServerSession& session, std::int32_t id);
  ~ServerCall();
  ServerCall(const ServerCall&) = delete;
  ServerCall& operator=(const ServerCall&) = delete;

  // --- The request
  // Unusually large headers are available only while the method is being called.
  [[nodiscard]] const RequestHead& head() const { return head_; }
  // "10.0.0.1:5" or "[::1]:5", which also names its connection among those that are open.
  [[nodiscard]] const std::string& peer() const { return *peer_; }
  // As in SessionOwner.
  [[nodiscard]] bool has_tls() const;
  [[nodiscard]] bool has_node_certificate() const;
  // Counts `bytes` for the decoded request until the call ends. False: large requests have used up the port's limit,
  // and the caller must refuse this one. Small requests always pass.
  [[nodiscard]] bool Reserve(std::size_t bytes);

  // --- The answer
  // Adds a header to the head, or to the status when that comes alone. Requires: no head was sent; `name` lives for
  // ever.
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
  // A message that others get, too; its memory is shared with them.
  void SendShared(std::shared_ptr<const std::string> message);
  // Messages that have their heads already (AppendMessageHead).
  void SendFramed(std::string messages);
  // The client has read so much of its other answers that this one may be made.
  [[nodiscard]] bool may_answer() const;
  // Runs `answer` once, when that is so or the call is over. Requires: no other one is postponed.
  void Postpone(std::move_only_function<void()> answer);
  // The first status counts.
  void End(const Status& status = {});

  // Gets what happens from now on, and messages that came before. Requires: none was set.
  void SetHandler(std::shared_ptr<CallHandler> handler);
  // The handler keeps this much memory while it waits for the client. It counts as backlog.
  void SetHandlerBytes(std::size_t bytes);
  // The handler may want messages again.
  void ResumeMessages();
  // Somebody waits for an answer, and it has not ended.
  [[nodiscard]] bool listening() const { return session_ != nullptr && !ended_; }
  // Set when the client has gone or its deadline has passed.
  [[nodiscard]] Cancelled cancelled();
  // The call is listening, and so little waits to be sent that more may follow.
  [[nodiscard]] bool has_room() const;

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
  void OnLast() override;
  void OnClosed(Http2Error error) override;
  [[nodiscard]] std::size_t body_waiting() const override { return answer_.size(); }
  [[nodiscard]] bool body_ends() const override { return ended_; }
  void TakeBody(std::size_t count, std::string& out) override;
  std::span<const Field> Trailers() override { return {trailers_.data(), trailer_count_}; }

  [[nodiscard]] bool takes_messages() const { return head_.method() != nullptr && head_.method()->open; }
  void AnswerOnly();    // the one message of the request; requires that it is there
  void ReadMessages();  // for the handler, as long as there is room
  void DropRequest();
  // Reports the memory of the request to the intake, which may refuse this call or another one.
  void CountRequest();
  // Reports the memory of the answer to the backlog.
  void CountAnswer();
  // Returns the bytes that were reserved.
  std::size_t ReleaseReserved();
  // From now on the client's pace decides how long the decoded request lives, so it counts as backlog.
  void MoveReservedToBacklog();
  // As End, while work for the call may go on.
  void SendStatus(const Status& status);
  // Cancels and releases everything that works for the call.
  void StopWork(bool was_answered);
  // Lets the client send as much again as it has sent.
  void TakeAnew();
  void OnAdded(std::size_t bytes);
  // Its answer does not come all at once any more.
  void EndWork(std::size_t answer_bytes);
  void FillTrailers(const Status& status);
  void SendStatusOnly();

  ServerSession* session_;  // null: nobody is there
  const std::shared_ptr<const std::string> peer_;
  const std::int32_t id_;
  std::size_t place_ = 0;  // in the session's list

  RequestHead head_;
  bool has_head_ = false;
  Instant deadline_ = Instant::Never();
  MessageReader request_;
  std::size_t held_bytes_ = 0;  // of the request, as the session counts them
  std::size_t unread_ = 0;      // of these, what the client may not send anew yet
  bool request_ended_ = false;
  bool is_over_limit_ = false;  // the port had too many calls when this one began
  std::size_t reserved_bytes_ = 0;
  std::shared_ptr<std::size_t> reserved_in_;  // the port's sum of them
  std::size_t retained_bytes_ = 0;            // of the decoded request and the status, counted as backlog
  std::size_t handler_bytes_ = 0;
  std::size_t backlog_bytes_ = 0;
  std::shared_ptr<CallHandler> handler_;
  std::move_only_function<void()> postponed_;
  std::shared_ptr<std::atomic<bool>> cancelled_;  // made on demand
  std::optional<std::size_t> expected_bytes_;     // of its answer, while that is being made

  std::vector<std::pair<std::string_view, std::string>> headers_;  // of the answer
  bool head_sent_ = false;
  bool ended_ = false;
  MessageQueue answer_;
  std::string status_number_;
  std::string status_text_;
  std::array<Field, 2> trailers_;
  std::size_t trailer_count_ = 0;
  std::shared_ptr<std::size_t> abandoned_;  // counts this call: its client has gone, and somebody still works for it
};

}  // namespace metasrv::net
