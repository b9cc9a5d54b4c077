#include "server/orchestration/decisions.h"

#include <algorithm>

#include "consensus/quorum.h"

namespace metasrv::server {
namespace {

bool Serves(const HealthReport& member) {
  return member.silence.empty() && member.waiting.empty() && !member.installing && !member.quarantined;
}

bool KeepsServing(const HealthReport& member) { return Serves(member) && member.stop != kStopping; }

bool IsQuorum(const Membership& membership, std::span<const HealthReport> members, const auto& counts) {
  return HasQuorum(membership, [&](NodeId id) {
    const auto member = std::ranges::find(members, id.value(), &HealthReport::id);
    return member != members.end() && counts(*member);
  });
}

// A member that has decided to stop still answers for a moment, so the leader's own check of a removal counts it.
bool LeavesQuorum(NodeId removed, const Membership& membership, std::span<const HealthReport> members) {
  const NodeSet rest = Without(membership.Voters(), removed);
  return !rest.empty() && IsQuorum(UniformMembership(rest), members, KeepsServing);
}

}  // namespace

StopVerdict JudgeStop(NodeId self, const Membership& membership, std::span<const HealthReport> members) {
  // A leader sends a removed node nothing more, so the node may not know of its removal.
  const bool is_removed = std::ranges::any_of(members, [&](const HealthReport& member) {
    return member.state == "Leader" && !member.voters.empty() && !member.voters.contains(self.value());
  });
  if (is_removed || !membership.IsVoter(self) || membership.Voters().size() == 1) return StopVerdict::kSafe;
  const auto remains = [&](const HealthReport& member) { return member.id != self.value() && KeepsServing(member); };
  if (IsQuorum(membership, members, remains)) return StopVerdict::kSafe;
  const bool is_needed = IsQuorum(membership, members, Serves) && StayingVoter(membership, members);
  return is_needed ? StopVerdict::kNeeded : StopVerdict::kFutile;
}

std::optional<NodeId> StayingVoter(const Membership& membership, std::span<const HealthReport> members) {
  for (const HealthReport& member : members) {
    if (membership.IsVoter(NodeId(member.id)) && Serves(member) && member.stop.empty()) return NodeId(member.id);
  }
  return std::nullopt;
}

std::optional<NodeId> NextToRemove(std::uint64_t size, const Membership& membership,
                                   std::span<const HealthReport> members, const std::set<std::uint64_t>& unreachable) {
  std::optional<NodeId> stopping;
  for (const HealthReport& member : members) {
    const NodeId id(member.id);
    if (member.id < size || !membership.Contains(id)) continue;
    if (unreachable.contains(member.id) && membership.IsVoter(id)) return id;
    if (!member.stop.empty() && member.state != "Leader" && LeavesQuorum(id, membership, members)) stopping = id;
  }
  return stopping;
}

}  // namespace metasrv::server
