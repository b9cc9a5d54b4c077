#pragma once

#include "common/prng.h"
#include "ctl/offline/sources/backends.h"
#include "ctl/offline/sources/data_directory.h"
#include "io/real/posix/os_clock.h"
#include "io/sim/disk/inline_workers.h"
#include "io/sim/disk/sim_engine.h"
#include "io/sim/disk/sim_file_system.h"

namespace metasrv::ctl {

// An in-memory file system and in-memory stores for tests of databend-metactl's commands.
struct ToolBackends {
  io::SimFileSystem files{1};
  io::InlineWorkers workers;
  io::OsClock clock;
  io::SimEngineImages images;
  Prng random{1};
  stores::Backend stores{
      .files = files,
      .workers = workers,
      .clock = clock,
      .random = [this] { return random.Next(); },
      .open_log = [](const auto& options, const auto& env) { return stores::OpenSegmentLog(options, env); },
      .open_engine = io::SimEngineOpener({}, images, files)};
  Backends backends{DirectoryOpener(stores), stores, {}, {}};
};

}  // namespace metasrv::ctl
