#pragma once

#include "common/trace.h"
#include "sim/base/probes.h"

namespace metasrv::sim {

// Increments the coverage probe for a situation that a single trace event of a node reveals.
void CountTraceEvent(const TraceEvent& event, Probes& probes);

}  // namespace metasrv::sim
