#include "process/admin_port.h"

#include <future>
#include <utility>

#include "io/posix/thread_name.h"
#include "net/http1_session.h"
#include "server/config/start_check.h"
#include "server/logging/log.h"

namespace metasrv {
namespace {

// Bounds the file descriptors that the standby server takes from a conversion.
constexpr std::size_t kStandbyConnectionsMax = 128;

// Answers one request, with "Connection: close": a keep-alive client must not stay with the standby server.
class StandbySession final : public net::Session {
 public:
  StandbySession(const AdminPort& port, net::Backlog& backlog, net::SessionOwner& owner, Instant now)
      : handler_([this, &port](const net::HttpRequest& request, const net::HttpAnswer& answer) {
          http_.SayGoodbye(true);
          answer(server::AnswerWithoutNode(port.phase(), request));
        }),
        http_(handler_, backlog, owner, now) {}

  void Receive(std::string_view bytes, Instant now) override { http_.Receive(bytes, now); }
  [[nodiscard]] bool ReceiveEnd() override { return http_.ReceiveEnd(); }
  void Produce(std::size_t bytes_max, std::string& out) override { http_.Produce(bytes_max, out); }
  [[nodiscard]] bool wants_to_send() const override { return http_.wants_to_send(); }
  [[nodiscard]] bool over() const override { return http_.over(); }
  [[nodiscard]] bool idle() const override { return http_.idle(); }
  [[nodiscard]] Instant next_timeout() const override { return http_.next_timeout(); }
  void OnTime(Instant now) override { http_.OnTime(now); }
  void SayGoodbye(bool is_final) override { http_.SayGoodbye(is_final); }

 private:
  const net::HttpHandler handler_;
  net::Http1Session http_;
};

}  // namespace

class AdminPort::PausableListener final : public io::Listener {
 public:
  PausableListener(const BoundPort& port, io::Sockets& sockets) : port_(port), sockets_(sockets) {}

  void Start(Take take, MakeRoom make_room) override {
    take_ = std::move(take);
    make_room_ = std::move(make_room);
    Resume();
  }

  void Pause() { accepting_.reset(); }

  void Resume() {
    if (accepting_) return;
    auto listener = port_.MakeListener(sockets_);
    if (!listener) return server::LogWarn("probes are not answered: " + listener.error());
    accepting_ = std::move(*listener);
    accepting_->Start(take_, make_room_);
  }

 private:
  const BoundPort& port_;
  io::Sockets& sockets_;
  Take take_;
  MakeRoom make_room_;
  std::unique_ptr<io::Listener> accepting_;  // null: paused
};

AdminPort::AdminPort(const server::Config& config) : config_(config) { static_cast<void>(Bind()); }

AdminPort::~AdminPort() {
  if (!thread_.joinable()) return;
  RunOnLoop([this] { standby_.reset(); });
  loop_.Stop();
  thread_.join();
}

std::expected<const BoundPort*, std::string> AdminPort::Bind() {
  if (bound_) return bound_.get();
  auto plan = PlanHttpPort(config_, config_.admin_api_address, "admin_api_address");
  if (!plan) return std::unexpected(plan.error());
  plan->tls = server::AdminTlsFiles(config_);
  auto bound = BoundPort::Bind(*plan, "http/1.1");
  if (!bound) return std::unexpected(bound.error());
  bound_ = std::move(*bound);
  StartStandby();
  return bound_.get();
}

void AdminPort::StartStandby() {
  auto listener = std::make_unique<PausableListener>(*bound_, sockets_);
  listener_ = listener.get();
  const auto make_session = [this](net::SessionOwner& owner, const std::string& /*peer*/) {
    return std::make_unique<StandbySession>(*this, backlog_, owner, clock_.Now());
  };
  standby_ = std::make_unique<rpc::Port>(rpc::PortOptions{kStandbyConnectionsMax}, std::move(listener), loop_, clock_,
                                         connections_, make_session);
  loop_.Post([] { io::NameThisThread("admin-standby"); });
  thread_ = std::thread([this] { loop_.Run(); });
}

void AdminPort::PauseStandby() {
  RunOnLoop([this] { listener_->Pause(); });
}

void AdminPort::ResumeStandby() {
  RunOnLoop([this] { listener_->Resume(); });
}

// Does nothing while the port is not bound.
void AdminPort::RunOnLoop(const std::function<void()>& task) {
  if (!thread_.joinable()) return;
  std::promise<void> done;
  loop_.Post([&] {
    task();
    done.set_value();
  });
  done.get_future().wait();
}

}  // namespace metasrv
