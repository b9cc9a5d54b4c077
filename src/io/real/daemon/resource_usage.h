#pragma once

#include "io/process_usage.h"

namespace metasrv::io {

// Reads the CPU time, memory, threads and open files of this process. Blocks, because it reads /proc.
[[nodiscard]] ProcessUsage ReadProcessUsage();

}  // namespace metasrv::io
