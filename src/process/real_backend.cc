#include "process/real_backend.h"

#include <random>

#include "io/posix/os_clock.h"
#include "io/posix/posix_file_system.h"
#include "io/posix/thread_workers.h"
#include "io/real/legacy/raft_log.h"
#include "io/real/rocks/rocks_engine.h"

namespace metasrv {

stores::Backend RealBackend() {
  static const io::OsClock kClock;
  return {.files = io::PosixFileSystem(),
          .workers = io::ThreadWorkers(),
          .clock = kClock,
          .random = [] { return std::random_device()(); },
          .open_log = [](const auto& options, const auto& env) { return io::OpenRaftLog(options, env); },
          .open_engine = io::RocksEngineOpener()};
}

}  // namespace metasrv
