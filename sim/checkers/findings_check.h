#pragma once

#include <string>
#include <string_view>

#include "sim/checkers/progress.h"

namespace metasrv::sim {

class Cluster;

// Whether a warning or an urgent finding describes the present state of the members, and so ends with its cause. The
// others record a past event, or belong to the archive, which has checkers of its own.
[[nodiscard]] bool DescribesPresent(std::string_view code, std::string_view severity);

// A node leads a quorum, or a running node has an urgent finding. Requires: every node has only one machine.
// `cluster` outlives the goal.
[[nodiscard]] Goal OutageIsUrgent(Cluster& cluster);
// No machine has a finding about the present. Requires: every fault is repaired, and all machines are members.
[[nodiscard]] Goal FindingsEnd(Cluster& cluster);

}  // namespace metasrv::sim
