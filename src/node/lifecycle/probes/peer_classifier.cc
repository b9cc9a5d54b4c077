#include "node/lifecycle/probes/peer_classifier.h"

namespace metasrv::lifecycle {

// An unbound directory matches any cluster, except a fork. A fork shares its first entries and its node ids with its
// parent, so it is admitted only by a directory that has chosen it.
bool PeerClassifier::Admits(ClusterId sender, bool sender_is_forked) const {
  const ClusterId own = cluster();
  if (sender_is_forked || is_forked()) return sender == own;
  return sender == own || sender == ClusterId() || own == ClusterId();
}

// In a cluster that was bootstrapped empty, only new members have unbound directories. So any other unbound sender is
// foreign.
bool PeerClassifier::Admits(const Origin& sender) const {
  if (sender.follows_or_leads && IsOtherImport(sender)) return false;
  if (began_empty() && sender.cluster == ClusterId() && !raft_.membership().Contains(sender.node)) return false;
  return Admits(sender.cluster, sender.is_forked);
}

// Returns whether the sender is a second import under the id of a voter. A node that has lost its directory returns
// with one that started empty. A second import did not start empty, and has either no cluster id yet, or that of an
// earlier restore of the same backup.
bool PeerClassifier::IsOtherImport(const Origin& sender) const {
  const Incarnation recorded = raft_.membership().identity.Recorded(sender.node);
  const Incarnation directory = sender.directory;
  if (directory == Incarnation() || StartedEmpty(directory) || Counts(recorded, directory)) return false;
  return sender.cluster == ClusterId() || !StartedEmpty(recorded);
}

bool PeerClassifier::IsOwnCluster(const Profile& profile) const {
  return Admits({profile.node, profile.directory, profile.cluster, profile.fork.has_value(), profile.has_leader});
}

// The log of a directory that follows a fork names the parent cluster until the fork's first entry arrives. If that log
// is unbound, any other cluster may be the parent.
bool PeerClassifier::IsFormerCluster(const ProbeResult& probe) const {
  const Profile& peer = probe.profile();
  if (record_.follows == ClusterId() || probe.is_own_cluster || peer.status != MemberStatus::kMember) return false;
  const ClusterId parent = raft_.cluster();
  return parent == ClusterId() || peer.cluster == parent || (peer.fork && peer.fork->parent == parent);
}

// An import is unbound until an entry with the cluster id is committed. Until then any cluster would accept it and
// overwrite its data. The only evidence that a bound peer belongs to the import's own cluster is that the operator's
// `join` names the peer, and that the peer has the import's committed entries and has not purged them.
bool PeerClassifier::EndangersImport(const ProbeResult& probe) const {
  const Profile& peer = probe.profile();
  const bool is_import = cluster() == ClusterId() && raft_.log().last();
  if (!is_import || peer.cluster == ClusterId() || probe.claims()) return false;
  const ClusterId uncommitted = raft_.membership().identity.cluster;
  if (uncommitted != ClusterId()) return uncommitted != peer.cluster;
  const bool is_confirmed = probe.answer.holds_end > LogIndex(0) && !probe.answer.has_purged_end;
  return !probe.is_configured || !is_confirmed;
}

ProbeResult PeerClassifier::Classify(const Endpoint& address, const ProbeResponse& answer, bool is_configured) const {
  const Profile& peer = answer.profile;
  ProbeResult probe{address, answer, is_configured, IsOwnCluster(peer)};
  probe.is_fork = peer.fork && peer.cluster != cluster() && Admits(peer.fork->parent, false);
  probe.is_former_cluster = IsFormerCluster(probe);
  probe.endangers_import = EndangersImport(probe);
  return probe;
}

}  // namespace metasrv::lifecycle
