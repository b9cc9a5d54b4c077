#include "loadgen/connection.h"

#include <optional>
#include <vector>

#include "client/address.h"
#include "net/text.h"

namespace metasrv::loadgen {
namespace {

// Suspends a task until its call has ended.
class PendingReply final : public net::AnswerHandler {
 public:
  // `after_head` are the request messages to send when the response headers have come.
  explicit PendingReply(ReplyReader read, std::vector<std::string> after_head = {})
      : read_(std::move(read)), after_head_(std::move(after_head)) {}

  // Returns when `call` has ended, or aborts if it has failed.
  Task<> Await(Network& network, std::shared_ptr<net::ClientCall> call) {
    call_ = call.get();
    const io::TimerId timeout = network.loop.RunAt(network.clock.Now() + network.timeout, [call] { call->Cancel(); });
    co_await io::Suspend([this](const io::Resume& resume) { resume_ = resume; });
    network.loop.Cancel(timeout);
    if (verdict_ == ReplyVerdict::kMalformed) co_await Abort("the reply is malformed");
    if (verdict_ == ReplyVerdict::kMore && !status_.ok()) co_await Abort(Describe(status_));
  }

 private:
  void OnHead() override {
    for (const std::string& message : after_head_) call_->Send(message);
    call_->EndRequest();
  }
  void OnMessage(std::string_view message) override {
    verdict_ = read_(message);
    if (verdict_ != ReplyVerdict::kMore) call_->Cancel();
  }
  void OnEnd(const net::CallEnd& end) override {
    status_ = end.status;
    resume_.value()();
  }

  const ReplyReader read_;
  const std::vector<std::string> after_head_;
  net::ClientCall* call_ = nullptr;
  std::optional<io::Resume> resume_;
  ReplyVerdict verdict_ = ReplyVerdict::kMore;
  net::Status status_;
};

}  // namespace

void Connection::AddHeader(const std::string& name, const std::string& value) {
  headers_.emplace_back(name, name.ends_with("-bin") ? net::EncodeBase64(value) : value);
}

std::shared_ptr<net::ClientCall> Connection::Open(const char* method, std::shared_ptr<net::AnswerHandler> handler) {
  if (connection_ == nullptr) {
    const rpc::ClientConnection::Events events{
        [] {}, [this](io::StreamEnd, const std::string&) { closing_connection_ = std::move(connection_); },
        [this] { closing_connection_.reset(); }};
    connection_ = std::make_unique<rpc::ClientConnection>(
        address_, network_.dialer.Dial(client::ParseAddress(address_).value_or(Endpoint{address_})), network_.clock,
        events);
  }
  std::vector<net::Field> fields;
  for (const auto& [name, value] : headers_) fields.push_back({name, value, true});
  return connection_->session().Open(method, fields, std::move(handler));
}

Task<> Connection::Ask(const char* method, std::string request, ReplyReader read) {
  const auto reply = std::make_shared<PendingReply>(std::move(read));
  const auto call = Open(method, reply);
  call->Send(request);
  call->EndRequest();
  co_await reply->Await(network_, call);
}

Task<> Connection::Stream(const char* method, std::vector<std::string> requests, ReplyReader read) {
  const auto reply = std::make_shared<PendingReply>(std::move(read), std::move(requests));
  co_await reply->Await(network_, Open(method, reply));
}

void Connection::Close() { connection_.reset(); }

std::string Describe(const net::Status& status) {
  return std::to_string(static_cast<int>(status.code)) + ": " + status.text;
}

}  // namespace metasrv::loadgen
