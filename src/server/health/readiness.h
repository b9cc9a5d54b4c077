#pragma once

#include <string>
#include <utility>
#include <vector>

#include "report/member.h"
#include "server/health/phase.h"

namespace metasrv::server {

// The name and the reason of each readiness check that fails (administration.md §3.2). It is empty if the node is
// ready.
using FailedChecks = std::vector<std::pair<std::string, std::string>>;

// Returns a text such as "the process is stopping".
[[nodiscard]] std::string Describe(Phase phase);
// Returns the failed checks that follow from the phase alone, for use before the node exists.
[[nodiscard]] FailedChecks CheckPhase(Phase phase);

// Returns the failed checks of `member`. The result is empty if and only if Abilities::IsReady holds.
[[nodiscard]] FailedChecks ChecksOf(const pb::MemberReport& member);
// Returns why a read has failed, or an empty string if it has not.
[[nodiscard]] const char* ReadErrorText(pb::ReadOutcome outcome);
// Returns a text such as "7 committed entries are not applied yet".
[[nodiscard]] std::string DescribeLag(const pb::MemberReport& member);

}  // namespace metasrv::server
