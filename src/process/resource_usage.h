#pragma once

#include "server/metrics/process_usage.h"

namespace metasrv {

// Reads /proc. Blocks.
[[nodiscard]] server::ProcessUsage ReadProcessUsage();

}  // namespace metasrv
