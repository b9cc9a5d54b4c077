#pragma once

#include <cstdint>

#include "io/clock.h"
#include "io/event_loop.h"
#include "io/file_system.h"
#include "io/worker.h"

namespace metasrv::io {

// What the stores use of the world. All of it outlives them.
struct StorageEnv {
  FileSystem& files;
  Workers& workers;
  const Clock& clock;
  EventLoop& loop;     // runs the completions
  std::uint64_t seed;  // random for each process
};

}  // namespace metasrv::io
