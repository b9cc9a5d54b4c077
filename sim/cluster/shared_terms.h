#pragma once

#include "sim/cluster/restore.h"
#include "sim/world/options.h"

namespace metasrv::sim {

// Disks as a cluster of databend-meta leaves them. There a node votes for several candidates of one term, the one with
// the higher id last, so that the ends of two logs may hold different entries of one term at one index
// (docs/decisions/0038). All nodes are members. A pure function of its argument.
[[nodiscard]] Restored DisksWithSharedTerms(const RunOptions& options);

// Whether two of the logs differ in that way.
[[nodiscard]] bool SharesTerm(const Restored& restored);

}  // namespace metasrv::sim
