#pragma once

#include <vector>

#include "server/health/findings.h"

namespace metasrv::server {

// If some members still run upstream, adds the finding `half_migrated`. It replaces the findings that the migration
// causes, whose remedies would do harm, and the notices, which can wait. Other findings stay. Both `findings` and the
// result have the most severe finding first.
[[nodiscard]] std::vector<Finding> FoldMigration(const report::Members& members, std::vector<Finding> findings);

}  // namespace metasrv::server
