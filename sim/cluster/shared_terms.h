#pragma once

#include "sim/base/options.h"
#include "sim/cluster/restore.h"

namespace metasrv::sim {

// Generates disks as an upstream cluster leaves them. An upstream node may vote for several candidates in one term, in
// ascending order of their ids. So two logs may end with different entries that have the same term and index
// (docs/decisions/0038). All nodes are members. The result depends only on `options`.
[[nodiscard]] Restored DisksWithSharedTerms(const RunOptions& options);

// Returns whether two of the logs have different entries with the same term and index.
[[nodiscard]] bool SharesTerm(const Restored& restored);

}  // namespace metasrv::sim
