#pragma once

#include "sim/base/probes.h"
#include "sim/base/verdict.h"

namespace metasrv::sim {

// Returns the first limit that the run has met and that excuses `failure`, or null.
[[nodiscard]] const LimitRow* FindExcuse(const Probes& probes, const Failure& failure);

}  // namespace metasrv::sim
