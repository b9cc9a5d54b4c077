#pragma once

#include <optional>
#include <vector>

#include "server/health/findings.h"

// Compares the members' access settings (docs/SECURITY.md).
namespace metasrv::server {

// One finding for all differences. A member is compared only in what it reports.
[[nodiscard]] std::optional<Finding> CompareAccess(const std::vector<HealthReport>& members);

// Completes full reports, which have no password digests, from the last poll of the same processes.
void AddPasswordDigests(const std::vector<HealthReport>& polled, std::vector<HealthReport>& reports);

}  // namespace metasrv::server
