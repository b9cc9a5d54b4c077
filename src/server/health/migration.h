#pragma once

#include <vector>

#include "server/health/findings.h"

namespace metasrv::server {

// While members run upstream, one finding says so. It replaces the findings that follow from the migration, whose
// remedies would do harm, and the notices, which can wait. Other faults stay. Both lists have the worst finding first.
[[nodiscard]] std::vector<Finding> FoldMigration(const std::vector<HealthReport>& members,
                                                 std::vector<Finding> findings);

}  // namespace metasrv::server
