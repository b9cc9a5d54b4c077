#pragma once

#include <string>
#include <utility>
#include <vector>

#include "server/health/phase.h"
#include "server/health/report.h"

namespace metasrv::server {

// The name and the reason of each check that fails (administration.md §3.2). Empty: the node is ready.
using FailedChecks = std::vector<std::pair<std::string, std::string>>;

// "the process is ..."
[[nodiscard]] std::string Describe(Phase phase);
// The checks that need no node.
[[nodiscard]] FailedChecks CheckPhase(Phase phase);

// Empty if and only if Abilities::IsReady. Requires: the member has reported.
[[nodiscard]] FailedChecks ChecksOf(const HealthReport& member);
// "7 committed entries are not applied yet"
[[nodiscard]] std::string DescribeLag(const HealthReport& member);

}  // namespace metasrv::server
