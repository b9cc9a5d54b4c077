#pragma once

#include "ctl/sources/backends.h"

namespace metasrv {

// Returns the backends that databend-metactl passes to its commands: directories and S3 as object stores, and RocksDB
// for replays.
[[nodiscard]] ctl::Backends RealBackends();

}  // namespace metasrv
