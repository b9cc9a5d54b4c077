#pragma once

#include <vector>

#include "sim/base/fault_kind.h"

namespace metasrv::sim {

// Returns two faults, a crash and an isolation, for each of several steps of the protocol. An example is
// `crash_after_win`.
[[nodiscard]] std::vector<const FaultKind*> TriggeredFaults();

}  // namespace metasrv::sim
