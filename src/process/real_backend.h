#pragma once

#include "stores/backend.h"

namespace metasrv {

// The operating system's files and threads, logs of every released format, and RocksDB with its default options.
[[nodiscard]] stores::Backend RealBackend();

}  // namespace metasrv
