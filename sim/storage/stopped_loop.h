#pragma once

#include "io/event_loop.h"

namespace metasrv::sim {

// For stores whose completions are of no interest.
class StoppedLoop final : public io::EventLoop {
 public:
  void Post(io::Task /*task*/) override {}
  io::TimerId RunAt(Instant /*at*/, io::Task /*task*/) override { return 1; }
  void Cancel(io::TimerId /*timer*/) override {}
};

}  // namespace metasrv::sim
