// The properties that a run may break once it has reached a limit. Most limits excuse none, because the simulator
// withholds the fault or checks only what still holds.
#pragma once

#include <string>

#include "sim/base/probes.h"
#include "sim/base/verdict.h"

namespace metasrv::sim {

// Returns the first limit that the run has reached and that names the property of `failure`, or null.
[[nodiscard]] const LimitRow* FindExcuse(const Probes& probes, const Failure& failure);

// Returns the Markdown table of limits for docs/internals/simulation.md.
[[nodiscard]] std::string LimitsTable();

}  // namespace metasrv::sim
