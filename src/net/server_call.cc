#include "net/server_call.h"

#include <array>

#include "common/check.h"
#include "common/escape.h"
#include "net/knobs.h"
#include "net/server_session.h"
#include "net/text.h"

namespace metasrv::net {
namespace {

constexpr Field kOk{":status", "200", true};
constexpr Field kGrpc{"content-type", "application/grpc", true};
constexpr Field kStatusOk{"grpc-status", "0", true};
// A status text is truncated to this size, because it is meant for people and travels in a header of limited size.
constexpr std::size_t kStatusTextMax = 4096;
// gRPC clients accept 8 KiB of headers in all.
constexpr std::size_t kEncodedStatusTextMax = 6144;
// A shorter status text is not counted as backlog; it is part of a call's fixed cost.
constexpr std::size_t kUsualStatusTextBytes = 256;

std::string_view CutStatusText(std::string_view text, std::size_t bytes_max) {
  if (text.size() <= bytes_max) return text;
  return text.substr(0, bytes_max - IncompleteUtf8Tail(text.substr(0, bytes_max)));
}

std::string EncodeStatusText(std::string_view text) {
  constexpr std::size_t kEncodedBytesPerByte = 3;
  std::string encoded = EncodePercent(CutStatusText(text, kStatusTextMax));
  if (encoded.size() <= kEncodedStatusTextMax) return encoded;
  return EncodePercent(CutStatusText(text, kEncodedStatusTextMax / kEncodedBytesPerByte));
}

}  // namespace

ServerCall::ServerCall(ServerSession& session, std::int32_t id)
    : session_(&session),
      peer_(session.peer_),
      id_(id),
      head_(session.methods_),
      request_(session.options_.message_bytes_max) {}

ServerCall::~ServerCall() {
  if (abandoned_) --*abandoned_;
  ReleaseReserved();
}

// --- The request

void ServerCall::OnField(std::string_view name, std::string_view value) {
  if (has_head_ || ended_) return;
  head_.Add(name, value);
  if (head_.excess_bytes() > 0) CountRequest();
}

void ServerCall::OnFieldsEnd() {
  if (has_head_) return;  // request trailers, which gRPC does not use
  has_head_ = true;
  if (ended_) return;
  if (!session_->Admit(head_)) {
    ended_ = true;
    return DropRequest();
  }
  if (const char* http_status = head_.http_refusal()) {
    const std::array<Field, 1> fields = {Field{":status", http_status, true}};
    ended_ = true;
    DropRequest();
    session_->http2_->SubmitResponse(id_, fields, nullptr);
    return session_->owner_.WantSend();
  }
  if (const auto refusal = is_over_limit_ ? session_->TooManyCalls() : head_.Refusal()) {
    if (head_.is_compressed()) AddHeader("grpc-accept-encoding", "identity");
    DropRequest();
    return Refuse(*refusal);
  }
  request_.LowerLimit(head_.method()->message_bytes_max);
  if (head_.timeout()) {
    deadline_ = session_->now_ + *head_.timeout();
    session_->NoteDeadline(deadline_);
  }
  if (!streams_requests()) return;
  is_dispatched_ = true;
  head_.method()->open(shared_from_this());
  head_.DropExcess();
  CountRequest();
}

void ServerCall::OnBody(std::string_view bytes) {
  if (!listening()) return session_->http2_->Consume(id_, bytes.size());
  request_.Add(bytes, session_->intake_.spare_bytes());
  unconsumed_bytes_ += bytes.size();
  CountRequest();
  if (streams_requests()) return ReadMessages();
  // A unary method needs the whole request before it starts, so flow control must not hold the client back. The limit
  // on the message size bounds the memory.
  ReplenishWindow();
  if (auto error = request_.Error()) {
    DropRequest();
    End(*error);
  }
}

void ServerCall::OnEndStream() {
  request_ended_ = true;
  if (!listening()) return;
  if (streams_requests()) return ReadMessages();
  if (request_.HasNext()) return session_->Begin(*this);
  End({Code::kInternal, request_.waiting() == 0 ? "the request has no message" : "the message is cut short"});
}

bool ServerCall::has_tls() const { return session_ != nullptr && session_->owner_.has_tls(); }

bool ServerCall::has_node_certificate() const { return session_ != nullptr && session_->owner_.has_node_certificate(); }

void ServerCall::DispatchUnary() {
  const auto message = request_.Next();
  is_dispatched_ = true;
  expected_bytes_ = session_->ExpectAnswer(head_.method());
  head_.method()->answer(shared_from_this(), *message);
  DropRequest();
}

void ServerCall::ReadMessages() {
  while (handler_ && has_capacity() && handler_->WantsMessage()) {
    if (const auto error = request_.Error()) {
      End(*error);
      break;
    }
    const auto message = request_.Next();
    if (!message) break;
    handler_->OnMessage(*message);
  }
  request_.Compact();
  CountRequest();
  if (request_.HasNext()) return;
  ReplenishWindow();  // also for an incomplete message, which may be larger than the window
  if (!listening() || !handler_ || !request_ended_) return;
  request_ended_ = false;
  if (request_.waiting() > 0) return End({Code::kInternal, "the message is cut short"});
  handler_->OnRequestEnd();
}

void ServerCall::ResumeMessages() {
  if (listening()) ReadMessages();
}

void ServerCall::ReplenishWindow() { session_->http2_->Consume(id_, std::exchange(unconsumed_bytes_, 0)); }

void ServerCall::DropRequest() {
  request_.Clear();
  head_.DropExcess();
  ReplenishWindow();
  CountRequest();
}

void ServerCall::CountRequest() {
  const std::size_t bytes = request_.memory() + kOverheadWeight * head_.excess_bytes();
  const std::size_t before = std::exchange(held_bytes_, bytes);
  if (bytes > before) {
    session_->Hold(bytes - before);
  } else {
    session_->Release(before - bytes);
  }
}

bool ServerCall::Reserve(std::size_t bytes) {
  if (bytes <= knobs.small_request_bytes || session_ == nullptr) return true;
  const Intake& intake = session_->intake_;
  // The request that crosses the limit is admitted, so that a request of any size is served eventually.
  if (*intake.decoded_bytes_ - reserved_bytes_ >= intake.limits_.decoded_bytes_max) return false;
  reserved_in_ = intake.decoded_bytes_;
  *reserved_in_ += bytes;
  reserved_bytes_ += bytes;
  return true;
}

std::size_t ServerCall::ReleaseReserved() {
  if (reserved_in_) *reserved_in_ -= reserved_bytes_;
  return std::exchange(reserved_bytes_, 0);
}

void ServerCall::MoveReservedToBacklog() {
  retained_bytes_ += ReleaseReserved();
  CountAnswer();
}

// --- The connection

void ServerCall::StartKeepalive() {
  if (session_ != nullptr) session_->StartKeepalive();
}

void ServerCall::DrainConnection() {
  if (session_ != nullptr) session_->AnnounceClose(true);
}

// --- The response

void ServerCall::SetHandler(std::shared_ptr<CallHandler> handler) {
  CHECK(handler_ == nullptr);
  if (!listening()) return handler->OnOver(false);
  handler_ = std::move(handler);
  if (!head_.method()->streams_promptly || answer_.size() > 0) ReportAnswerSize(answer_.size());
  MoveReservedToBacklog();
  if (streams_requests()) ReadMessages();
}

void ServerCall::SetHandlerBytes(std::size_t bytes) {
  if (session_ == nullptr || handler_bytes_ == bytes) return;
  handler_bytes_ = bytes;
  CountAnswer();
}

void ServerCall::AddHeader(std::string_view name, std::string value) { headers_.emplace_back(name, std::move(value)); }

void ServerCall::SendHead() {
  if (!listening() || head_sent_) return;
  head_sent_ = true;
  std::vector<Field> more;
  std::array<Field, 2> usual = {kOk, kGrpc};
  std::span<const Field> fields = usual;
  if (!headers_.empty()) {
    more.assign(usual.begin(), usual.end());
    for (const auto& [name, value] : headers_) more.push_back({name, value});
    fields = more;
  }
  session_->http2_->SubmitResponse(id_, fields, this);
  session_->owner_.WantSend();
}

void ServerCall::Send(std::string_view message) {
  Send(message.size(), [message](char* to) { message.copy(to, message.size()); });
}

void ServerCall::SendShared(std::shared_ptr<const std::string> message) {
  if (!listening()) return;
  if (!head_sent_) SendHead();
  const std::size_t size = message->size();
  answer_.AddShared(std::move(message));
  OnAdded(kMessageHead + size);
}

void ServerCall::SendFramed(std::string messages) {
  if (!listening()) return;
  if (!head_sent_) SendHead();
  const std::size_t size = messages.size();
  answer_.AddFramed(std::move(messages));
  OnAdded(size);
}

void ServerCall::RequestPull() {
  if (!listening()) return;
  session_->http2_->Resume(id_, *this);
  session_->owner_.WantSend();
}

void ServerCall::FillBody(std::size_t bytes) {
  if (handler_ && listening() && answer_.size() < bytes) handler_->OnPull(bytes - answer_.size());
}

void ServerCall::OnAdded(std::size_t bytes) {
  session_->answers_bytes_ += bytes;
  if (handler_) ReportAnswerSize(bytes);
  CountAnswer();
  session_->http2_->Resume(id_, *this);
  session_->owner_.WantSend();
}

void ServerCall::CountAnswer() {
  session_->backlog_.Resize(backlog_bytes_, answer_.memory() + retained_bytes_ + handler_bytes_);
}

// Under memory pressure, a stream may queue only one message at a time.
bool ServerCall::has_capacity() const {
  if (!listening() || session_->backlog_.aborted()) return false;
  if (answer_.size() == 0) return true;
  return answer_.size() < session_->options_.high_water_bytes && !session_->intake_.backlog().is_under_pressure();
}

bool ServerCall::may_answer() const { return session_ == nullptr || session_->MayAnswer(); }

void ServerCall::Postpone(std::move_only_function<void()> answer) {
  if (!listening()) return answer();
  MoveReservedToBacklog();
  postponed_ = std::move(answer);
  session_->postponed_.push_back(shared_from_this());
}

Cancelled ServerCall::cancelled() {
  if (!cancelled_) cancelled_ = std::make_shared<std::atomic<bool>>(!listening());
  return cancelled_;
}

void ServerCall::End(const Status& status) {
  ReleaseReserved();
  SendStatus(status);
}

void ServerCall::Refuse(const Status& status) {
  if (!head_sent_) AddHeader(kNotRunHeader, "1");
  End(status);
}

void ServerCall::SendStatus(const Status& status) {
  if (const auto abandoned = std::exchange(abandoned_, nullptr)) --*abandoned;
  if (!listening()) return;
  if (status.limit) session_->intake_.CountRefusal(*status.limit);
  ReportAnswerSize(answer_.size());
  if (!head_sent_ && status.ok()) SendHead();
  FillTrailers(status);
  ended_ = true;
  if (head_sent_) {
    session_->http2_->Resume(id_, *this);
  } else {
    SendStatusOnly();
  }
  session_->owner_.WantSend();
  if (status_text_.size() <= kUsualStatusTextBytes) return;
  retained_bytes_ += 2 * status_text_.size();  // nghttp2 has a copy
  CountAnswer();
}

void ServerCall::FillTrailers(const Status& status) {
  trailer_count_ = 1;
  if (status.ok()) {
    trailers_[0] = kStatusOk;
    return;
  }
  status_number_ = std::to_string(static_cast<int>(status.code));
  status_text_ = EncodeStatusText(status.text);
  trailers_[0] = {"grpc-status", status_number_};
  if (!status_text_.empty()) trailers_[trailer_count_++] = {"grpc-message", status_text_};
}

void ServerCall::SendStatusOnly() {
  std::vector<Field> fields = {kOk, kGrpc};
  const auto trailers = Trailers();
  fields.insert(fields.end(), trailers.begin(), trailers.end());
  for (const auto& [name, value] : headers_) fields.push_back({name, value});
  session_->http2_->SubmitResponse(id_, fields, nullptr);
}

void ServerCall::ReportAnswerSize(std::size_t answer_bytes) {
  if (!expected_bytes_) return;
  session_->OnAnswered(head_.method(), *std::exchange(expected_bytes_, std::nullopt), answer_bytes);
}

void ServerCall::TakeBody(std::size_t count, std::string& out) {
  if (session_->backlog_.aborted()) return;
  answer_.Take(count, out);
  session_->answers_bytes_ -= count;
  CountAnswer();
  if (ended_ || !handler_ || answer_.size() > session_->options_.high_water_bytes / 2) return;
  const auto self = shared_from_this();
  handler_->OnWritable();
  if (streams_requests()) ReadMessages();
}

void ServerCall::OnClosed(Http2Error error) {
  const auto self = shared_from_this();
  const bool was_answered = ended_ && error == Http2Error::kNone;
  ReportAnswerSize(0);
  DropRequest();
  session_->answers_bytes_ -= answer_.size();
  answer_.Clear();
  retained_bytes_ = handler_bytes_ = 0;
  CountAnswer();
  session_->Forget(*this, error != Http2Error::kNone);
  // The session has released the call, so any other owner is still working for a client that has gone.
  if (!ended_ && !handler_ && self.use_count() > 1) {
    abandoned_ = session_->abandoned_;
    ++*abandoned_;
  }
  session_ = nullptr;
  StopWork(was_answered);
}

void ServerCall::StopWork(bool was_answered) {
  if (cancelled_) *cancelled_ = true;
  if (auto answer = std::exchange(postponed_, nullptr)) answer();
  if (const auto handler = std::exchange(handler_, nullptr)) handler->OnOver(was_answered);
}

}  // namespace metasrv::net
