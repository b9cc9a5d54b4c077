#pragma once

#include <optional>
#include <set>
#include <string>

#include "server/health/findings.h"

// Compares the members' access settings (docs/SECURITY.md).
namespace metasrv::server {

// Returns one finding that lists all differences, or nullopt if there are none. Only the settings that a member reports
// are compared.
[[nodiscard]] std::optional<Finding> CompareAccess(const report::Members& members);

// Copies the password digests from the last poll into `members`, because full reports do not carry them. Members that
// have restarted since the poll are skipped.
void AddPasswordDigests(const report::Members& polled, report::Members& members);

// Returns false if every member sends another raft secret than that of `digest`, or is `unreachable`. A member that is
// down must not keep a replaced secret valid.
[[nodiscard]] bool MaySendSecret(const std::string& digest, const report::Members& members,
                                 const std::set<std::uint64_t>& unreachable);

}  // namespace metasrv::server
