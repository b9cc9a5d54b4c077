#include "net/server_call.h"

#include <array>

#include "common/check.h"
#include "net/server_session.h"
#include "net/text.h"

namespace metasrv::net {
namespace {

constexpr Field kOk{":status", "200", true};
constexpr Field kGrpc{"content-type", "application/grpc", true};
constexpr Field kStatusOk{"grpc-status", "0", true};
// A status text is for people, and headers have an end.
constexpr std::size_t kStatusTextMax = 4096;

std::string_view CutStatusText(std::string_view text) {
  if (text.size() <= kStatusTextMax) return text;
  const auto continues = [](char c) { return (static_cast<unsigned char>(c) & 0xc0U) == 0x80U; };
  std::size_t end = kStatusTextMax;
  while (end > 0 && continues(text[end])) --end;  // not inside a character
  return text.substr(0, end);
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
}

// --- The request

void ServerCall::OnField(std::string_view name, std::string_view value) {
  if (!has_head_) head_.Add(name, value);
}

void ServerCall::OnFieldsEnd() {
  if (std::exchange(has_head_, true)) return;  // trailers, which gRPC has none of
  if (const char* http_status = head_.http_refusal()) {
    const std::array<Field, 1> fields = {Field{":status", http_status, true}};
    ended_ = true;
    session_->http2_->Answer(id_, fields, nullptr);
    return session_->owner_.WantSend();
  }
  if (const auto refusal = head_.Refusal()) return End(*refusal);
  if (head_.timeout()) session_->NoteDeadline(deadline_ = session_->now_ + *head_.timeout());
  if (takes_messages()) head_.method()->open(shared_from_this());
}

void ServerCall::OnBody(std::string_view bytes) {
  if (!listening()) return session_->http2_->Consume(id_, bytes.size());
  request_.Add(bytes);
  held_bytes_ += bytes.size();
  session_->Hold(bytes.size());
  unread_ += bytes.size();
  if (takes_messages()) return ReadMessages();
  // The whole request is wanted before anything is done, and its size has a limit.
  TakeAnew();
  if (auto error = request_.Error()) {
    DropRequest();
    End(*error);
  }
}

void ServerCall::OnLast() {
  request_ended_ = true;
  if (!listening()) return;
  if (takes_messages()) return ReadMessages();
  if (request_.HasNext()) return session_->Begin(*this);
  End({Code::kInternal, request_.waiting() == 0 ? "the request has no message" : "the message is cut short"});
}

void ServerCall::AnswerOnly() {
  const auto message = request_.Next();
  expected_bytes_ = session_->ExpectAnswer(head_.method());
  head_.method()->answer(shared_from_this(), *message);
  DropRequest();
}

void ServerCall::ReadMessages() {
  while (listening() && handler_ && has_room() && handler_->WantsMessage()) {
    if (const auto error = request_.Error()) {
      End(*error);
      break;
    }
    const auto message = request_.Next();
    if (!message) break;
    const std::size_t size = kMessageHead + message->size();
    held_bytes_ -= size;
    handler_->OnMessage(*message);
    session_->Release(size);
  }
  request_.Compact();
  if (request_.HasNext()) return;
  TakeAnew();  // also the rest of a message that is larger than a window
  if (!listening() || !handler_ || !std::exchange(request_ended_, false)) return;
  if (request_.waiting() > 0) return End({Code::kInternal, "the message is cut short"});
  handler_->OnRequestEnd();
}

void ServerCall::ResumeMessages() {
  if (listening()) ReadMessages();
}

void ServerCall::TakeAnew() { session_->http2_->Consume(id_, std::exchange(unread_, 0)); }

void ServerCall::DropRequest() {
  request_.Clear();
  TakeAnew();
  session_->Release(std::exchange(held_bytes_, 0));
}

// --- The connection

void ServerCall::StartKeepalive() {
  if (session_ != nullptr) session_->StartKeepalive();
}

void ServerCall::DrainConnection() {
  if (session_ != nullptr) session_->SayGoodbye(true);
}

// --- The answer

void ServerCall::SetHandler(std::shared_ptr<CallHandler> handler) {
  CHECK(handler_ == nullptr);
  if (session_ == nullptr) return handler->OnOver(false);
  handler_ = std::move(handler);
  EndWork(0);
  if (takes_messages()) ReadMessages();
}

void ServerCall::AddHeader(std::string_view name, std::string value) { headers_.emplace_back(name, std::move(value)); }

void ServerCall::SendHead() {
  if (!listening() || std::exchange(head_sent_, true)) return;
  std::vector<Field> more;
  std::array<Field, 2> usual = {kOk, kGrpc};
  std::span<const Field> fields = usual;
  if (!headers_.empty()) {
    more.assign(usual.begin(), usual.end());
    for (const auto& [name, value] : headers_) more.push_back({name, value});
    fields = more;
  }
  session_->http2_->Answer(id_, fields, this);
  session_->owner_.WantSend();
}

void ServerCall::Send(std::string_view message) {
  if (!listening()) return;
  if (!head_sent_) SendHead();
  answer_.Add(message);
  OnAdded(kMessageHead + message.size());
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

void ServerCall::OnAdded(std::size_t bytes) {
  session_->answers_bytes_ += bytes;
  session_->http2_->Resume(id_, *this);
  session_->owner_.WantSend();
}

bool ServerCall::has_room() const { return session_ != nullptr && answer_.size() < session_->options_.room_bytes; }

bool ServerCall::may_answer() const { return session_ == nullptr || session_->MayAnswer(); }

void ServerCall::Postpone(std::move_only_function<void()> answer) {
  if (session_ == nullptr) return answer();
  session_->postponed_.push_back(std::move(answer));
}

void ServerCall::End(const Status& status) {
  if (const auto abandoned = std::exchange(abandoned_, nullptr)) --*abandoned;
  if (!listening()) return;
  EndWork(answer_.size());
  if (!head_sent_ && status.ok()) SendHead();
  FillTrailers(status);
  ended_ = true;
  if (head_sent_) {
    session_->http2_->Resume(id_, *this);
  } else {
    SendStatusOnly();
  }
  session_->owner_.WantSend();
}

void ServerCall::FillTrailers(const Status& status) {
  trailer_count_ = 1;
  if (status.ok()) return static_cast<void>(trailers_[0] = kStatusOk);
  status_number_ = std::to_string(static_cast<int>(status.code));
  status_text_ = EncodePercent(CutStatusText(status.text));
  trailers_[0] = {"grpc-status", status_number_};
  if (!status_text_.empty()) trailers_[trailer_count_++] = {"grpc-message", status_text_};
}

void ServerCall::SendStatusOnly() {
  std::vector<Field> fields = {kOk, kGrpc};
  const auto trailers = Trailers();
  fields.insert(fields.end(), trailers.begin(), trailers.end());
  for (const auto& [name, value] : headers_) fields.push_back({name, value});
  session_->http2_->Answer(id_, fields, nullptr);
}

void ServerCall::EndWork(std::size_t answer_bytes) {
  if (!expected_bytes_) return;
  session_->OnAnswered(head_.method(), *std::exchange(expected_bytes_, std::nullopt), answer_bytes);
}

void ServerCall::TakeBody(std::size_t count, std::string& out) {
  answer_.Take(count, out);
  session_->answers_bytes_ -= count;
  if (ended_ || !handler_ || answer_.size() > session_->options_.room_bytes / 2) return;
  const auto self = shared_from_this();
  handler_->OnRoom();
  if (takes_messages()) ReadMessages();
}

void ServerCall::OnClosed(Http2Error error) {
  const auto self = shared_from_this();
  const bool was_answered = ended_ && error == Http2Error::kNone;
  EndWork(0);
  DropRequest();
  session_->answers_bytes_ -= answer_.size();
  answer_.Clear();
  session_->Forget(*this, error != Http2Error::kNone);
  // Nobody but who still works for the call shares it now.
  if (!ended_ && !handler_ && self.use_count() > 1) {
    abandoned_ = session_->abandoned_;
    ++*abandoned_;
  }
  session_ = nullptr;
  if (const auto handler = std::exchange(handler_, nullptr)) handler->OnOver(was_answered);
}

}  // namespace metasrv::net
