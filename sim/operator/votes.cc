#include "sim/operator/votes.h"

#include <algorithm>

#include "consensus/raft.h"

namespace metasrv::sim {

std::vector<Membership> WithoutForkParents(const std::vector<Membership>& memberships) {
  std::vector<Membership> current = memberships;
  std::erase_if(current, [&](const Membership& parent) {
    return std::ranges::any_of(memberships, [&](const Membership& one) {
      return one.identity.fork && one.identity.fork->parent == parent.identity.cluster;
    });
  });
  return current;
}

bool MayHoldVote(Cluster& cluster, NodeId machine, const std::vector<Membership>& memberships,
                 const std::function<Directory(NodeId machine)>& directory_of) {
  const Directory directory = directory_of(machine);
  // The other voter of a pair is in every quorum, so a replacement in its log is final even before it is committed.
  const auto has_replaced_it = [&](NodeId other) {
    if (cluster.NodeOf(other) == directory.node || !cluster.Running(other)) return false;
    const Membership& own = cluster.Find(other)->raft().membership();
    const auto is_own = [&](const Membership& possible) {
      return possible == own && possible.identity == own.identity;
    };
    const auto has_other = [&](const NodeSet& voters) { return Contains(voters, cluster.NodeOf(other)); };
    return own.Voters().size() == 2 && own.IsVoter(directory.node) && std::ranges::all_of(own.configs, has_other) &&
           std::ranges::any_of(memberships, is_own) && HoldsVote(directory_of(other), own) &&
           !HoldsVote(directory, own);
  };
  const auto holds = [&](const Membership& membership) { return HoldsVote(directory, membership); };
  return directory.health != DirectoryHealth::kEmpty && std::ranges::any_of(memberships, holds) &&
         std::ranges::none_of(cluster.ids(), has_replaced_it);
}

bool IsInAll(NodeId node, const std::vector<Membership>& memberships) {
  return std::ranges::all_of(memberships, [&](const Membership& members) { return members.Contains(node); });
}

}  // namespace metasrv::sim
