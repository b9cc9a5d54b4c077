#include "lifecycle/membership/choose_cluster.h"

#include <optional>
#include <tuple>

namespace metasrv::lifecycle {
namespace {

// A cluster that claims this node ranks first, because a node of `join` may have lost its volume and begun another one.
// A fork may be a clone, so its claim alone ranks last. The cluster needs no leader, because a pair needs this node to
// elect one. Among equals the directory keeps its cluster.
auto RankOf(const ProbeResult& peer) {
  const bool is_trusted_claim = peer.claims() && (peer.is_configured || !peer.profile().fork);
  return std::tuple(is_trusted_claim, (is_trusted_claim || peer.is_configured) && peer.profile().has_leader,
                    peer.is_configured, peer.is_own_cluster);
}

}  // namespace

// The directory stays while it has a leader, whose entries or snapshot may be on their way into the stores.
bool ChooseCluster(const Facts& facts, Output& out, const Rejections& rejections) {
  if (facts.raft.log().last() || HasLeader(facts.raft) || facts.view.is_installing) return false;
  std::optional<ProbeResult> best;
  for (const ProbeResult& peer : facts.Peers(true)) {
    if (peer.profile().status != MemberStatus::kMember || peer.profile().cluster == ClusterId()) continue;
    const bool is_offered = peer.is_configured || (peer.claims() && facts.HasTriedJoin());
    if (!peer.is_own_cluster && (!is_offered || rejections.contains(peer.address))) continue;
    if (!best || RankOf(peer) > RankOf(*best)) best.emplace(peer);
  }
  if (!best || facts.cluster() == best->profile().cluster) return false;
  if (best->profile().fork) {
    FollowFork(facts, best->address, facts.directory.id, out);
  } else {
    io::DirectoryRecord& record = out.store.emplace(facts.directory).record;
    record.follows = record.bootstrapped = {};
    record.bound = best->profile().cluster;
  }
  return true;
}

}  // namespace metasrv::lifecycle
