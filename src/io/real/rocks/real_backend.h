#pragma once

#include "stores/backend.h"

namespace metasrv::io {

// Returns the production storage backend. It uses the operating system's files and threads, opens raft logs of every
// released format, and runs RocksDB with its default options.
[[nodiscard]] stores::Backend RealBackend();

}  // namespace metasrv::io
