#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "server/platform.h"
#include "sim/base/verdict.h"

namespace metasrv::sim {

// Observes the sessions of one gRPC port. On destruction it checks that the port no longer counts any connection, call
// or byte.
class CheckedPort final : public server::PortObserver {
 public:
  struct Hooks {
    // Called whenever a session has received or produced bytes.
    std::function<void(const net::ServerSession& session)> check = [](const net::ServerSession&) {};
    std::function<void(std::size_t open)> on_connections = [](std::size_t) {};
  };

  // `intake` and `verdict` outlive this.
  CheckedPort(std::string name, const net::Intake& intake, Verdict& verdict, Hooks hooks)
      : name_(std::move(name)), intake_(intake), verdict_(verdict), hooks_(std::move(hooks)) {}
  ~CheckedPort() override;
  CheckedPort(const CheckedPort&) = delete;
  CheckedPort& operator=(const CheckedPort&) = delete;

  [[nodiscard]] std::unique_ptr<net::Session> Wrap(std::unique_ptr<net::ServerSession> session) override;
  [[nodiscard]] const net::Intake& intake() const { return intake_; }
  [[nodiscard]] std::size_t connections() const { return connections_; }

 private:
  class Session;

  const std::string name_;
  const net::Intake& intake_;
  Verdict& verdict_;
  const Hooks hooks_;
  std::size_t connections_ = 0;
};

}  // namespace metasrv::sim
