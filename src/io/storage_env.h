#pragma once

#include <cstdint>

#include "io/clock.h"
#include "io/event_loop.h"
#include "io/file_system.h"
#include "io/worker.h"

namespace metasrv::io {

// The platform services that the stores use. All of them must outlive the stores.
struct StorageEnv {
  FileSystem& files;
  Workers& workers;
  const Clock& clock;
  EventLoop& loop;     // runs the completion callbacks
  std::uint64_t seed;  // a random seed, different in each process
};

}  // namespace metasrv::io
