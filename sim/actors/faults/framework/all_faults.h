#pragma once

#include <span>

#include "sim/base/fault_kind.h"

namespace metasrv::sim {

// Returns all faults, sorted by name. Every file of sim/actors/faults defines one, `k_<name of the file>`, and the
// build generates the list. The rest come from triggered_faults.h.
[[nodiscard]] std::span<const FaultKind* const> AllFaults();

}  // namespace metasrv::sim
