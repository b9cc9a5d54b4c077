#pragma once

#include "io/event_loop.h"

namespace metasrv::sim {

// An event loop that drops all tasks and timers. It is used to open stores whose completion callbacks are not needed.
class StoppedLoop final : public io::EventLoop {
 public:
  void Post(io::Closure /*task*/) override {}
  io::TimerId RunAt(Instant /*at*/, io::Closure /*task*/) override { return 1; }
  void Cancel(io::TimerId /*timer*/) override {}
};

}  // namespace metasrv::sim
