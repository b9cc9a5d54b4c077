#include "node/lifecycle/membership/left_behind.h"

#include "node/lifecycle/probes/evidence.h"

namespace metasrv::lifecycle {

// The node does not wait for the fork to have a leader, because a cluster of two needs this node to elect one. The
// addresses in `join` take precedence, because a cloned cluster may claim this node too.
bool ChooseFork(const Facts& facts, Output& out) {
  std::optional<Endpoint> configured;
  std::optional<Endpoint> claiming;
  bool prefers_join = !facts.HasTriedJoin();
  for (const ProbeResult& probe : facts.Peers()) {
    const Profile& peer = probe.profile();
    if (peer.status != MemberStatus::kMember) continue;
    if (peer.cluster == facts.cluster()) return false;
    prefers_join |= probe.is_configured && peer.has_leader;
    if (peer.fork && probe.is_configured) configured = probe.address;
    if (peer.fork && probe.claims()) claiming = probe.address;
  }
  const std::optional<Endpoint> chosen = configured || prefers_join ? configured : claiming;
  if (chosen) FollowFork(facts, *chosen, facts.directory.id, out);
  return chosen.has_value();
}

std::optional<Wait> FindLeftBehind(const Facts& facts, const JoinClient& joins, const Rejections* rejections) {
  if (HasLeader(facts.raft) || !facts.raft.log().last() || joins.is_asking()) return std::nullopt;
  std::optional<Wait> fork = FindFork(facts);
  return fork && JoinTargets(facts, rejections).empty() ? fork : std::nullopt;
}

}  // namespace metasrv::lifecycle
