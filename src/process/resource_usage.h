#pragma once

#include "server/metrics/process_usage.h"

namespace metasrv {

// Reads the CPU time, memory, threads and open files of this process. Blocks, because it reads /proc.
[[nodiscard]] server::ProcessUsage ReadProcessUsage();

}  // namespace metasrv
