#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <span>

#include "consensus/membership.h"
#include "server/health/report.h"

namespace metasrv::server {

enum class StopVerdict : std::uint8_t {
  kSafe,    // the others have a quorum without this node
  kNeeded,  // they have one only with it
  kFutile,  // they have none in any case, or all of them are stopping too
};

// Requires: `self` reported kStopping before it asked for `members`. Of two nodes that decide at once, one then sees
// the other.
[[nodiscard]] StopVerdict JudgeStop(NodeId self, const Membership& membership, std::span<const HealthReport> members);

// A voter that serves and is not asked to stop.
[[nodiscard]] std::optional<NodeId> StayingVoter(const Membership& membership, std::span<const HealthReport> members);

// A member whose id is `size` or higher, and that is stopping or is an `unreachable` voter. One that runs on stays,
// because `size` may be stale after a growth. Unreachable ones come first: the quorum may need the others until then.
// The voters that remain have a quorum without those that are stopping.
[[nodiscard]] std::optional<NodeId> NextToRemove(std::uint64_t size, const Membership& membership,
                                                 std::span<const HealthReport> members,
                                                 const std::set<std::uint64_t>& unreachable);

}  // namespace metasrv::server
