#pragma once

#include "ctl/sources/backends.h"

namespace metasrv {

// Directories and S3 as object stores, and RocksDB for replays: what databend-metactl hands to its commands.
[[nodiscard]] ctl::Backends RealBackends();

}  // namespace metasrv
