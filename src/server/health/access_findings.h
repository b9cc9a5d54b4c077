#pragma once

#include <optional>
#include <vector>

#include "server/health/findings.h"

// Compares the members' access settings (docs/SECURITY.md).
namespace metasrv::server {

// Returns one finding that lists all differences, or nullopt if there are none. Only the settings that a member reports
// are compared.
[[nodiscard]] std::optional<Finding> CompareAccess(const std::vector<HealthReport>& members);

// Copies the password digests from the last poll into `reports`, because full reports do not carry them. Members that
// have restarted since the poll are skipped.
void AddPasswordDigests(const std::vector<HealthReport>& polled, std::vector<HealthReport>& reports);

}  // namespace metasrv::server
