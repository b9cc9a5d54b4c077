#pragma once

#include <vector>

#include "sim/faults/framework/fault_kind.h"

namespace metasrv::sim {

// A crash and an isolation for each step of the protocol in a table, such as `crash_after_win`.
[[nodiscard]] std::vector<const FaultKind*> TriggeredFaults();

}  // namespace metasrv::sim
