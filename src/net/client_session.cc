#include "net/client_session.h"

#include <array>
#include <charconv>

#include "common/check.h"
#include "net/text.h"

namespace metasrv::net {
namespace {

// Maps the HTTP status of a proxy, or of a server that does not speak gRPC (gRPC's http-grpc-status-mapping).
Code CodeOfHttp(std::string_view status) {
  if (status == "400") return Code::kInternal;
  if (status == "401") return Code::kUnauthenticated;
  if (status == "403") return Code::kPermissionDenied;
  if (status == "404") return Code::kUnimplemented;
  if (status == "429" || status == "502" || status == "503" || status == "504") return Code::kUnavailable;
  return Code::kUnknown;
}

Code CodeOfError(Http2Error error) {
  switch (error) {
    case Http2Error::kRefusedStream: return Code::kUnavailable;
    case Http2Error::kCancel: return Code::kCancelled;
    case Http2Error::kEnhanceYourCalm: return Code::kResourceExhausted;
    default: return Code::kInternal;
  }
}

}  // namespace

// --- ClientCall

ClientCall::ClientCall(ClientSession& session, std::shared_ptr<AnswerHandler> handler)
    : session_(session), handler_(std::move(handler)), answer_(session.options_.message_bytes_max) {}

void ClientCall::Send(std::string_view message) {
  if (over_ || ended_) return;
  request_.Add(message);
  OnAdded();
}

void ClientCall::SendShared(std::string_view head, std::shared_ptr<const std::string> rest) {
  if (over_ || ended_) return;
  request_.AddShared(head, std::move(rest));
  OnAdded();
}

void ClientCall::OnAdded() {
  session_.http2_.Resume(id_, *this);
  session_.owner_.WantSend();
}

void ClientCall::EndRequest() {
  if (over_ || ended_) return;
  ended_ = true;
  OnAdded();
}

void ClientCall::Cancel() {
  if (over_) return;
  session_.http2_.Reset(id_, Http2Error::kCancel);
  session_.owner_.WantSend();
  End({{Code::kCancelled, "the call was cancelled"}});
}

std::optional<std::string_view> ClientCall::header(std::string_view name) const {
  for (const auto& [known, value] : headers_) {
    if (known == name) return value;
  }
  return std::nullopt;
}

void ClientCall::OnField(std::string_view name, std::string_view value) {
  if (name == ":status") {
    http_status_ = value;
  } else if (name == "grpc-status") {
    int number = 0;
    const auto [end, error] = std::from_chars(value.data(), value.data() + value.size(), number);
    status_ = error == std::errc() && end == value.data() + value.size() ? number : static_cast<int>(Code::kUnknown);
  } else if (name == "grpc-message") {
    status_text_ = DecodePercent(value);
  } else if (name != "content-type") {
    headers_.emplace_back(name, value);
  }
}

void ClientCall::OnFieldsEnd() {
  if (!status_ && !over_) handler_->OnHead();
}

// A server or a proxy need not reset a stream that it has answered early (RFC 9113 §8.1). The client then ends the
// request, because the stream closes, and the caller learns the status, only when both sides have ended.
void ClientCall::OnEndStream() { EndRequest(); }

void ClientCall::OnBody(std::string_view bytes) {
  session_.http2_.Consume(id_, bytes.size());
  if (!over_) answer_.Add(bytes);
  while (!over_) {
    if (const auto error = answer_.Error()) {
      session_.http2_.Reset(id_, Http2Error::kCancel);
      return End({*error});
    }
    const auto message = answer_.Next();
    if (!message) return;
    handler_->OnMessage(*message);
  }
}

CallEnd ClientCall::EndOf(Http2Error error) const {
  if (status_) return {{static_cast<Code>(*status_), status_text_}, true, true};
  if (!http_status_.empty() && http_status_ != "200") {
    return {{CodeOfHttp(http_status_), "the server answered with the HTTP status " + http_status_}};
  }
  if (error == Http2Error::kNone) return {{Code::kInternal, "the server ended the call without a status"}};
  const std::string text = "the server reset the call (HTTP/2 error " + std::to_string(static_cast<int>(error)) + ")";
  return {{CodeOfError(error), text}, error != Http2Error::kRefusedStream};
}

void ClientCall::OnClosed(Http2Error error) {
  const auto self = shared_from_this();
  session_.Forget(*this);
  End(EndOf(error));
}

void ClientCall::End(const CallEnd& end) {
  if (over_) return;
  over_ = true;
  const auto handler = std::exchange(handler_, nullptr);
  handler->OnEnd(end);
}

// --- ClientSession

ClientSession::ClientSession(const ClientOptions& options, SessionOwner& owner)
    : options_(options), owner_(owner), http2_(options.http2, nullptr) {}

ClientSession::~ClientSession() { Disconnect({{Code::kUnavailable, "the connection was closed"}}); }

std::shared_ptr<ClientCall> ClientSession::Open(std::string_view path, std::span<const Field> headers,
                                                std::shared_ptr<AnswerHandler> handler) {
  auto call = std::make_shared<ClientCall>(*this, std::move(handler));
  const std::array<Field, 6> usual = {{{":method", "POST", true},
                                       {":scheme", "http", true},
                                       {":path", path},
                                       {":authority", options_.authority, true},
                                       {"te", "trailers", true},
                                       {"content-type", "application/grpc", true}}};
  std::vector<Field> fields;
  fields.reserve(usual.size() + headers.size());
  fields.insert(fields.end(), usual.begin(), usual.end());
  fields.insert(fields.end(), headers.begin(), headers.end());
  // After a GOAWAY the request is never sent, and the connection may close before HTTP/2 reports that.
  call->id_ = http2_.received_goaway() ? 0 : http2_.SubmitRequest(fields, *call);
  auto& list = call->id_ == 0 ? refused_ : calls_;
  call->index_ = list.size();
  list.push_back(call);
  owner_.WantSend();
  return call;
}

void ClientSession::Forget(ClientCall& call) {
  const std::size_t index = call.index_;
  CHECK_LT(index, calls_.size());
  calls_.back()->index_ = index;
  std::swap(calls_[index], calls_.back());
  calls_.pop_back();
}

void ClientSession::Disconnect(const CallEnd& end) {
  EndRefused();
  for (const auto& call : std::exchange(calls_, {})) call->End(end);
}

void ClientSession::EndRefused() {
  const Status status{Code::kUnavailable, "the server takes no more calls on this connection"};
  for (const auto& call : std::exchange(refused_, {})) call->End({status, false});
}

bool ClientSession::TickKeepalive() {
  if (!keepalive_.Tick(http2_)) return false;
  owner_.WantSend();
  return true;
}

void ClientSession::Receive(std::string_view bytes, Instant /*now*/) {
  http2_.Receive(bytes);
  if (http2_.wants_to_send()) owner_.WantSend();
}

void ClientSession::Produce(std::size_t bytes_max, std::string& out) {
  EndRefused();
  http2_.Produce(bytes_max, out);
}

void ClientSession::AnnounceClose(bool is_final) {
  http2_.AnnounceClose(is_final);
  owner_.WantSend();
}

bool ClientSession::over() const { return http2_.over() || (http2_.received_goaway() && calls_.empty()); }

}  // namespace metasrv::net
