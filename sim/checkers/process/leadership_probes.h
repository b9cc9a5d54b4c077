#pragma once

#include "common/trace.h"
#include "sim/base/probes.h"

namespace metasrv::sim {

// Counts what happens around leaders: transfers, changes of the membership, and bad disks.
void CountLeadershipEvent(const TraceEvent& event, Probes& probes);

}  // namespace metasrv::sim
