#pragma once

#include <string>
#include <string_view>

#include "sim/checkers/progress.h"

namespace metasrv::sim {

class Cluster;

// Returns whether the health finding `code` is a warning or an urgent finding about the members' present state, which
// must disappear with its cause. The other findings record a past event, or concern the archive, which has its own
// checkers.
[[nodiscard]] bool DescribesPresent(std::string_view code, std::string_view severity);

// Returns the goal that a node leads a quorum, or else a running node shows an urgent health finding. Requires: every
// node has only one machine, and `cluster` outlives the goal.
[[nodiscard]] Goal OutageIsUrgent(Cluster& cluster);
// Returns the goal that no machine shows a health finding about its present state. Requires: every fault is repaired,
// and all machines are members.
[[nodiscard]] Goal FindingsEnd(Cluster& cluster);

}  // namespace metasrv::sim
