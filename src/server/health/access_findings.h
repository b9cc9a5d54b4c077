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

// Copies the digests of passwords and raft secrets from the last poll into `members`, because full reports do not carry
// them. Members that have restarted since the poll are skipped.
void AddDigests(const report::Members& polled, report::Members& members);

// Returns whether the node of the brief report `own` is known to do without its previous raft secret. That holds when
// it and every member accept each other's secrets. `unreachable` members do not count while a quorum remains, because a
// member that is down must not keep a replaced secret valid.
[[nodiscard]] bool NewSecretWorks(const pb::MemberReport& own, const report::Members& members,
                                  const std::set<std::uint64_t>& unreachable);

}  // namespace metasrv::server
