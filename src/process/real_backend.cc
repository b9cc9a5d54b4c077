#include "process/real_backend.h"

#include <iostream>
#include <random>

#include "io/posix/os_clock.h"
#include "io/posix/posix_file_system.h"
#include "io/posix/thread_workers.h"
#include "io/real/legacy/raft_log.h"
#include "io/real/rocks/rocks_engine.h"
#include "io/real/rocks/salvage.h"

namespace metasrv {
namespace {

void SuggestSalvage(const io::Error& error) {
  if (error.kind != io::ErrorKind::kCorrupt) return;
  std::cerr << "The data is corrupt; `databend-metactl export --raft-dir DIR --salvage` saves what is readable."
            << std::endl;
}

}  // namespace

stores::Backend RealBackend() {
  static const io::OsClock kClock;
  return {
      .files = io::PosixFileSystem(),
      .workers = io::ThreadWorkers(),
      .clock = kClock,
      .random = [] { return std::random_device()(); },
      .open_log =
          [](io::SegmentLogOptions options, const io::StorageEnv& env) {
            options.on_bad_read = SuggestSalvage;
            return io::OpenRaftLog(options, env);
          },
      .open_engine =
          [](const std::string& directory, bool read_only) {
            return io::OpenRocksEngine({.directory = directory, .read_only = read_only, .on_bad_read = SuggestSalvage});
          },
      .salvage_state = io::SalvageState};
}

}  // namespace metasrv
