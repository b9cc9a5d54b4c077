#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "net/server_session.h"

namespace metasrv::sim {

// A production session that is shown to a checker whenever it has received or produced bytes.
class CheckedSession final : public net::Session {
 public:
  using Check = std::function<void(const net::ServerSession& session)>;

  CheckedSession(std::unique_ptr<net::ServerSession> session, Check check)
      : session_(std::move(session)), check_(std::move(check)) {}

  void Receive(std::string_view bytes, Instant now) override {
    session_->Receive(bytes, now);
    check_(*session_);
  }
  [[nodiscard]] bool ReceiveEnd() override { return session_->ReceiveEnd(); }
  void Produce(std::size_t bytes_max, std::string& out) override {
    session_->Produce(bytes_max, out);
    check_(*session_);
  }
  [[nodiscard]] bool wants_to_send() const override { return session_->wants_to_send(); }
  [[nodiscard]] bool over() const override { return session_->over(); }
  [[nodiscard]] bool idle() const override { return session_->idle(); }
  [[nodiscard]] Instant next_timeout() const override { return session_->next_timeout(); }
  void OnTime(Instant now) override { session_->OnTime(now); }
  void SayGoodbye(bool is_final) override { session_->SayGoodbye(is_final); }

 private:
  const std::unique_ptr<net::ServerSession> session_;
  const Check check_;
};

}  // namespace metasrv::sim
