#include "sim/cluster/process/checked_port.h"

#include <string_view>

#include "sim/checkers/process/port_check.h"

namespace metasrv::sim {

class CheckedPort::Session final : public net::Session {
 public:
  Session(CheckedPort& port, std::unique_ptr<net::ServerSession> session) : port_(port), session_(std::move(session)) {
    port_.hooks_.on_connections(++port_.connections_);
  }
  ~Session() override { port_.hooks_.on_connections(--port_.connections_); }
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  void Receive(std::string_view bytes, Instant now) override {
    session_->Receive(bytes, now);
    port_.hooks_.check(*session_);
  }
  [[nodiscard]] bool ReceiveEnd() override { return session_->ReceiveEnd(); }
  void Produce(std::size_t bytes_max, std::string& out) override {
    session_->Produce(bytes_max, out);
    port_.hooks_.check(*session_);
  }
  [[nodiscard]] bool wants_to_send() const override { return session_->wants_to_send(); }
  [[nodiscard]] bool over() const override { return session_->over(); }
  [[nodiscard]] bool idle() const override { return session_->idle(); }
  [[nodiscard]] Instant next_timeout() const override { return session_->next_timeout(); }
  void OnTime(Instant now) override { session_->OnTime(now); }
  void AnnounceClose(bool is_final) override { session_->AnnounceClose(is_final); }

 private:
  CheckedPort& port_;
  const std::unique_ptr<net::ServerSession> session_;
};

CheckedPort::~CheckedPort() { CheckPortReleased(name_, intake_, connections_, verdict_); }

std::unique_ptr<net::Session> CheckedPort::Wrap(std::unique_ptr<net::ServerSession> session) {
  return std::make_unique<Session>(*this, std::move(session));
}

}  // namespace metasrv::sim
