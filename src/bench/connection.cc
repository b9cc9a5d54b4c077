#include "bench/connection.h"

#include <vector>

#include "client/address.h"
#include "net/text.h"

namespace metasrv::bench {
namespace {

// Suspends a task until its call has ended.
class PendingReply final : public net::AnswerHandler {
 public:
  explicit PendingReply(ReplyReader read) : read_(std::move(read)) {}

  struct Awaiter : std::suspend_always {
    void await_suspend(std::coroutine_handle<> task) const { reply->task_ = task; }
    PendingReply* reply;
  };
  Awaiter Await(net::ClientCall& call) {
    call_ = &call;
    return {{}, this};
  }

  void ThrowIfFailed() const {
    if (verdict_ == ReplyVerdict::kMalformed) throw OperationFailed("the reply is malformed");
    if (verdict_ == ReplyVerdict::kMore && !status_.ok()) throw OperationFailed(Describe(status_));
  }

 private:
  void OnMessage(std::string_view message) override {
    verdict_ = read_(message);
    if (verdict_ != ReplyVerdict::kMore) call_->Cancel();
  }
  void OnEnd(const net::CallEnd& end) override {
    status_ = end.status;
    task_.resume();
  }

  const ReplyReader read_;
  net::ClientCall* call_ = nullptr;
  std::coroutine_handle<> task_;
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
  const io::TimerId timeout = network_.loop.RunAt(network_.clock.Now() + network_.timeout, [call] { call->Cancel(); });
  co_await reply->Await(*call);
  network_.loop.Cancel(timeout);
  reply->ThrowIfFailed();
}

void Connection::Close() { connection_.reset(); }

std::string Describe(const net::Status& status) {
  return std::to_string(static_cast<int>(status.code)) + ": " + status.text;
}

}  // namespace metasrv::bench
