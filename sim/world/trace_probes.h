#pragma once

#include "common/trace.h"
#include "sim/world/probes.h"

namespace metasrv::sim {

// Counts the situation that an event of a node tells of by itself.
void CountTraceEvent(const TraceEvent& event, Probes& probes);

}  // namespace metasrv::sim
