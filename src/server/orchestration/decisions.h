#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <span>

#include "consensus/membership.h"
#include "server/health/report.h"

namespace metasrv::server {

enum class StopVerdict : std::uint8_t {
  kSafe,    // the others accept writes without this node
  kNeeded,  // that is not shown, and they may have a quorum with it
  kFutile,  // they have none in any case, or all of them are stopping too
};

// Requires: `self` reported kStopping before it asked for `members`. Of two nodes that decide at once, one then sees
// the other.
[[nodiscard]] StopVerdict JudgeStop(NodeId self, const Membership& membership, std::span<const HealthReport> members);

// A voter that would accept writes as the leader, and is not asked to stop.
[[nodiscard]] std::optional<NodeId> NextLeader(const Membership& membership, std::span<const HealthReport> members);

// A member whose id is `size` or higher, and that is stopping or is an `unreachable` voter. One that runs on stays,
// because `size` may be stale after a growth. Unreachable ones come first: the quorum may need the others until then.
// A quorum of the remaining voters must serve, and not be about to stop.
[[nodiscard]] std::optional<NodeId> NextToRemove(std::uint64_t size, const Membership& membership,
                                                 std::span<const HealthReport> members,
                                                 const std::set<std::uint64_t>& unreachable);

}  // namespace metasrv::server
