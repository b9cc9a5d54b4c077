#include "server/ports/ports.h"

#include <utility>

#include "common/result.h"

namespace metasrv::server {

std::expected<void, std::string> Ports::Bind(std::span<const PortName> names) {
  for (const PortName name : names) {
    Slot& slot = At(name);
    if (slot.was_bound) continue;
    ASSIGN_OR_RETURN(auto bound, platform_.Bind(name));
    slot.bound = std::move(bound);
    slot.was_bound = true;
  }
  return {};
}

void Ports::Accept(PortName name, rpc::Port::MakeSession make_session) {
  Slot& slot = At(name);
  if (!slot.bound.listener) return;
  slot.bound.limits.refusals = &refusals_;
  slot.port = std::make_unique<rpc::Port>(slot.bound.limits, std::move(slot.bound.listener), platform_.loop(),
                                          platform_.clock(), connections_, std::move(make_session));
}

void Ports::Close(const std::vector<PortName>& names, Duration grace, const std::function<void()>& done) {
  const auto open = std::make_shared<std::size_t>(0);
  for (const PortName name : names) {
    std::unique_ptr<rpc::Port>& port = At(name).port;
    if (!port) continue;
    ++*open;
    port->Close(grace, [&port, open, done] {
      port.reset();
      if (--*open == 0) done();
    });
  }
  if (*open == 0) done();
}

}  // namespace metasrv::server
