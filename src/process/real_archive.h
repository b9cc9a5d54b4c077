#pragma once

#include "ctl/archive/backend.h"

namespace metasrv {

// Directories and S3 as object stores, and RocksDB for replays: what databend-metactl hands to its commands.
[[nodiscard]] ctl::ArchiveBackend RealArchiveBackend();

}  // namespace metasrv
