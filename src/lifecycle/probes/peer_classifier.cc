#include "lifecycle/probes/peer_classifier.h"

namespace metasrv::lifecycle {

bool PeerClassifier::Admits(const Origin& sender) const {
  return cluster() == sender.cluster && !(sender.follows_or_leads && IsOtherImport(sender));
}

// Returns whether the sender is a second import under the id of a voter. Successive imports of the same members may
// derive the same cluster id, so only the recorded directory tells them apart. A node that has lost its directory
// returns with one that started empty instead.
bool PeerClassifier::IsOtherImport(const Origin& sender) const {
  const Incarnation recorded = raft_.membership().identity.Recorded(sender.node);
  return !StartedEmpty(sender.directory) && !Counts(recorded, sender.directory);
}

bool PeerClassifier::IsOwnCluster(const Profile& profile) const {
  return Admits({profile.node, profile.directory, profile.cluster, profile.has_leader});
}

// The log of a directory that follows a fork names the parent cluster until the fork's first entry arrives.
bool PeerClassifier::IsFormerCluster(const ProbeResult& probe) const {
  const Profile& peer = probe.profile();
  if (record_.follows == ClusterId() || probe.is_own_cluster || peer.status != MemberStatus::kMember) return false;
  const ClusterId parent = raft_.cluster();
  return peer.cluster == parent || (peer.fork && peer.fork->parent == parent);
}

ProbeResult PeerClassifier::Classify(const Endpoint& address, const ProbeResponse& answer, bool is_configured) const {
  const Profile& peer = answer.profile;
  ProbeResult probe{address, answer, is_configured, IsOwnCluster(peer)};
  probe.is_fork = peer.fork && cluster() == peer.fork->parent;
  probe.is_former_cluster = IsFormerCluster(probe);
  return probe;
}

}  // namespace metasrv::lifecycle
