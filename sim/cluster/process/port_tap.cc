#include "sim/cluster/process/port_tap.h"

#include <string_view>
#include <utility>

namespace metasrv::sim {

class PortTap::Session final : public net::Session {
 public:
  Session(PortTap& port, std::unique_ptr<net::ServerSession> session) : port_(port), session_(std::move(session)) {
    ++port_.usage_.connections;
    Report(&ClusterObserver::OnConnectionsChanged);
  }
  ~Session() override {
    --port_.usage_.connections;
    Report(&ClusterObserver::OnConnectionsChanged);
  }
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  void Receive(std::string_view bytes, Instant now) override {
    session_->Receive(bytes, now);
    Report(&ClusterObserver::OnSessionActive, *session_);
  }
  [[nodiscard]] bool ReceiveEnd() override { return session_->ReceiveEnd(); }
  void Produce(std::size_t bytes_max, std::string& out) override {
    session_->Produce(bytes_max, out);
    Report(&ClusterObserver::OnSessionActive, *session_);
  }
  [[nodiscard]] bool wants_to_send() const override { return session_->wants_to_send(); }
  [[nodiscard]] bool over() const override { return session_->over(); }
  [[nodiscard]] bool idle() const override { return session_->idle(); }
  [[nodiscard]] Instant next_timeout() const override { return session_->next_timeout(); }
  void OnTime(Instant now) override { session_->OnTime(now); }
  void AnnounceClose(bool is_final) override { session_->AnnounceClose(is_final); }

 private:
  void Report(auto event, const auto&... arguments) const {
    port_.observers_.Notify(event, port_.machine_, port_.usage_, arguments...);
  }

  PortTap& port_;
  const std::unique_ptr<net::ServerSession> session_;
};

PortTap::~PortTap() { observers_.Notify(&ClusterObserver::OnPortClosed, machine_, usage_); }

std::unique_ptr<net::Session> PortTap::Wrap(std::unique_ptr<net::ServerSession> session) {
  return std::make_unique<Session>(*this, std::move(session));
}

}  // namespace metasrv::sim
