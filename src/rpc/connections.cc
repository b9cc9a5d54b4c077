#include "rpc/connections.h"

#include <algorithm>

#include "rpc/knobs.h"
#include "rpc/port.h"

namespace metasrv::rpc {

void Connections::Leave(Port& port) {
  std::erase(ports_, &port);
  idle_.clear();
}

bool Connections::MakeRoom() {
  for (int looks = 0; looks < 2; ++looks) {
    while (!idle_.empty()) {
      const Idle next = idle_.back();
      idle_.pop_back();
      if (next.port->CloseIdle(next.connection, next.last_heard)) return true;
    }
    LookForIdle();
  }
  return false;
}

void Connections::LookForIdle() {
  for (Port* port : ports_)
    port->VisitIdle([&](std::uint64_t connection, Instant last_heard) {
      idle_.push_back({port, connection, last_heard});
    });
  const std::size_t count = std::min(idle_.size(), knobs.idle_found_at_a_time);
  std::ranges::partial_sort(idle_, idle_.begin() + static_cast<std::ptrdiff_t>(count), {}, &Idle::last_heard);
  idle_.resize(count);
  std::ranges::reverse(idle_);
}

}  // namespace metasrv::rpc
