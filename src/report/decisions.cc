#include "report/decisions.h"

#include <algorithm>
#include <vector>

#include "consensus/quorum.h"

namespace metasrv::report {
namespace {

// A member that is only waiting to stop counts as serving, because it stays for as long as the quorum needs it.
bool KeepsServing(const pb::Member& member) {
  return AbilitiesOf(member).Serves() && member.report().stop() != pb::STOP_STOPPING;
}

bool MayAcknowledge(const pb::Member& member) { return AbilitiesOf(member).MayAcknowledge(); }

// Returns `members` without the reports from other clusters. The process at a member's address may belong to another
// cluster.
std::vector<pb::Member> InCluster(const Membership& membership, std::span<const pb::Member> members) {
  std::vector<pb::Member> own(members.begin(), members.end());
  std::erase_if(own, [&](const pb::Member& member) { return IsForeign(member, membership.identity.cluster); });
  return own;
}

bool IsQuorum(const Membership& membership, std::span<const pb::Member> members, const auto& counts) {
  return HasQuorum(membership, [&](NodeId id) {
    const auto member = std::ranges::find(members, id.value(), &pb::Member::id);
    return member != members.end() && counts(*member);
  });
}

// Returns whether the voters without `removed` still have a serving quorum. The leader's own check of a removal is not
// enough, because it also counts a member that has decided to stop and still answers for a moment.
bool LeavesQuorum(NodeId removed, const Membership& membership, std::span<const pb::Member> members) {
  const NodeSet rest = Without(membership.Voters(), removed);
  return !rest.empty() && IsQuorum(UniformMembership(rest), InCluster(membership, members), KeepsServing);
}

// Returns whether the stopping leader accepts writes while no other voter would as the leader. A quorum alone is not
// enough in that case.
bool LosesWritingLeader(const Membership& membership, std::span<const pb::Member> members) {
  return !NextLeader(membership, members) && std::ranges::any_of(members, [](const pb::Member& member) {
    return Leads(member) && member.report().stop() == pb::STOP_STOPPING &&
           !AbilitiesOf(member).Has(Limitation::kLowSpace);
  });
}

}  // namespace

StopVerdict DecideStop(NodeId self, const Membership& membership, std::span<const pb::Member> members) {
  const std::vector<pb::Member> own = InCluster(membership, members);
  // The leader's report is checked too, because a leader sends nothing to a removed node, which therefore may not know
  // of its removal.
  const bool is_removed = std::ranges::any_of(own, [&](const pb::Member& member) {
    return Leads(member) && !member.report().voters().empty() && !Lists(member.report().voters(), self.value());
  });
  if (is_removed || !membership.IsVoter(self) || membership.Voters().size() == 1) return StopVerdict::kSafe;
  const auto remains = [&](const pb::Member& member) { return member.id() != self.value() && KeepsServing(member); };
  if (IsQuorum(membership, own, remains) && !LosesWritingLeader(membership, own)) return StopVerdict::kSafe;
  const auto stays = [&](const pb::Member& member) {
    return membership.IsVoter(NodeId(member.id())) && member.has_report() && member.report().stop() == pb::STOP_NONE;
  };
  const bool is_needed = IsQuorum(membership, own, MayAcknowledge) && std::ranges::any_of(own, stays);
  return is_needed ? StopVerdict::kNeeded : StopVerdict::kWaitingCannotHelp;
}

std::optional<NodeId> NextLeader(const Membership& membership, std::span<const pb::Member> members) {
  for (const pb::Member& member : InCluster(membership, members)) {
    if (membership.IsVoter(NodeId(member.id())) && AbilitiesOf(member).CanLeadDespite(Limitation::kDiskSlow))
      return NodeId(member.id());
  }
  return std::nullopt;
}

std::optional<NodeId> NextToRemove(std::uint64_t size, const Membership& membership,
                                   std::span<const pb::Member> members, const std::set<std::uint64_t>& unreachable) {
  std::optional<NodeId> stopping;
  for (const pb::Member& member : members) {
    const NodeId id(member.id());
    if (member.id() < size || !membership.Contains(id) || !LeavesQuorum(id, membership, members)) continue;
    if (unreachable.contains(member.id()) && membership.IsVoter(id)) return id;
    if (member.report().stop() != pb::STOP_NONE && !Leads(member)) stopping = id;
  }
  return stopping;
}

}  // namespace metasrv::report
