#pragma once

#include <sstream>

#include "ctl/offline/terminal/terminal.h"
#include "io/real/host/memory_limit.h"
#include "io/real/posix/os_clock.h"
#include "io/sim/disk/inline_workers.h"

namespace metasrv::ctl {

// A terminal whose streams are in memory.
struct TestTerminal {
  explicit TestTerminal(io::FileSystem& files)
      : terminal{files, workers, clock, io::ReadSystemMemory(), in, out, err} {}

  io::InlineWorkers workers;
  io::OsClock clock;
  std::istringstream in;
  std::ostringstream out;
  std::ostringstream err;
  Terminal terminal;
};

}  // namespace metasrv::ctl
