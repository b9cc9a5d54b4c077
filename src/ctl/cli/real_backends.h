#pragma once

#include "ctl/offline/sources/backends.h"

namespace metasrv::ctl {

// Returns the backends that databend-metactl passes to its commands: directories and S3 as object stores, and RocksDB
// for replays.
[[nodiscard]] Backends RealBackends();

}  // namespace metasrv::ctl
