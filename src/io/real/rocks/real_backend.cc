#include "io/real/rocks/real_backend.h"

#include <iostream>
#include <random>

#include "io/real/posix/os_clock.h"
#include "io/real/posix/posix_file_system.h"
#include "io/real/posix/thread_workers.h"
#include "io/real/rocks/legacy/raft_log.h"
#include "io/real/rocks/rocks_engine.h"
#include "io/real/rocks/salvage.h"

namespace metasrv::io {
namespace {

void SuggestSalvage(const Error& error) {
  if (error.kind != ErrorKind::kCorrupt) return;
  std::cerr << "The data is corrupt; `databend-metactl export --raft-dir DIR --salvage` saves what is readable."
            << std::endl;
}

}  // namespace

stores::Backend RealBackend() {
  static const OsClock kClock;
  return {.files = PosixFileSystem(),
          .workers = ThreadWorkers(),
          .clock = kClock,
          .random = [] { return std::random_device()(); },
          .open_log =
              [](stores::SegmentLogOptions options, const StorageEnv& env) {
                options.on_bad_read = SuggestSalvage;
                return OpenRaftLog(options, env);
              },
          .open_engine =
              [](const std::string& directory, bool read_only) {
                return OpenRocksEngine({.directory = directory, .read_only = read_only, .on_bad_read = SuggestSalvage});
              },
          .salvage_state = SalvageState};
}

}  // namespace metasrv::io
