#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <span>

#include "consensus/membership.h"
#include "report/member.h"

namespace metasrv::report {

// Whether a node that was asked to stop can do so without costing the cluster its quorum.
enum class StopVerdict : std::uint8_t {
  kSafe,               // the other voters can accept writes without this node
  kNeeded,             // stopping is not known to be safe, and the voters may have a quorum with this node
  kWaitingCannotHelp,  // waiting cannot help: there is no quorum even with this node, or all voters are stopping
};

// Decides whether `self` may stop now. Requires: `self` reported STOP_STOPPING before it asked for `members`. That
// ensures that if two nodes decide at the same time, at least one of them sees that the other is stopping.
[[nodiscard]] StopVerdict DecideStop(NodeId self, const Membership& membership, std::span<const pb::Member> members);

// Returns a voter that would accept writes as the leader and has not been asked to stop, if there is one.
[[nodiscard]] std::optional<NodeId> NextLeader(const Membership& membership, std::span<const pb::Member> members);

// Returns the next member to remove from a cluster whose declared size is `size`. A candidate has an id of `size` or
// higher, and is either stopping or an `unreachable` voter. A member that keeps running is never removed, because
// `size` may be stale after a scale-up. Unreachable members go first, because until then the quorum may need the
// stopping ones. A quorum of the remaining voters must be serving, and not be about to stop.
[[nodiscard]] std::optional<NodeId> NextToRemove(std::uint64_t size, const Membership& membership,
                                                 std::span<const pb::Member> members,
                                                 const std::set<std::uint64_t>& unreachable);

}  // namespace metasrv::report
