#pragma once

#include <array>
#include <expected>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "rpc/port.h"
#include "server/platform.h"

namespace metasrv::server {

// The listening ports of a server, with their connections. Lives on the loop, except for Bind.
class Ports {
 public:
  // Both arguments outlive this object.
  Ports(Platform& platform, net::Refusals& refusals) : platform_(platform), refusals_(refusals) {}

  // Binds the ports in `names` that were not bound before. Blocks. Errors: the error of the first port that fails.
  [[nodiscard]] std::expected<void, std::string> Bind(std::span<const PortName> names);
  // Starts accepting connections on a bound port. Does nothing if the port is not bound, or is already accepting.
  void Accept(PortName name, rpc::Port::MakeSession make_session);
  // Gives running calls up to `grace` to end, closes the remaining connections, and calls `done`.
  void Close(const std::vector<PortName>& names, Duration grace, const std::function<void()>& done);
  [[nodiscard]] bool HasConnections(PortName name) { return At(name).port && At(name).port->connections() > 0; }

 private:
  struct Slot {
    BoundPort bound;
    bool was_bound = false;
    std::unique_ptr<rpc::Port> port;
  };

  [[nodiscard]] Slot& At(PortName name) { return slots_.at(static_cast<std::size_t>(name)); }

  Platform& platform_;
  net::Refusals& refusals_;
  rpc::Connections connections_;
  std::array<Slot, static_cast<std::size_t>(PortName::kClient) + 1> slots_;
};

}  // namespace metasrv::server
