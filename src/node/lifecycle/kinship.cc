#include "node/lifecycle/kinship.h"

namespace metasrv::lifecycle {

// A fork shares its first entries and its node ids with its parent, so only a directory's own choice lets it in.
bool Kinship::Admits(ClusterId sender, bool sender_is_forked) const {
  const ClusterId own = cluster();
  if (sender_is_forked || is_forked()) return sender == own;
  return sender == own || sender == ClusterId() || own == ClusterId();
}

// A cluster that began empty has no unbound directories but those of its new members.
bool Kinship::Admits(const Origin& sender) const {
  if (sender.follows_or_leads && IsOtherImport(sender)) return false;
  const bool began_empty = raft_.cluster() != ClusterId() && raft_.cluster() == record_.bootstrapped;
  if (began_empty && sender.cluster == ClusterId() && !raft_.membership().Contains(sender.node)) return false;
  return Admits(sender.cluster, sender.is_forked);
}

// A node that loses its directory returns with a new one that began empty. A second import of it has either no cluster
// id yet, or that of an earlier restore of the same backup.
bool Kinship::IsOtherImport(const Origin& sender) const {
  const Incarnation recorded = raft_.membership().identity.Recorded(sender.node);
  const Incarnation directory = sender.directory;
  if (directory == Incarnation() || StartedEmpty(directory) || Counts(recorded, directory)) return false;
  return sender.cluster == ClusterId() || !StartedEmpty(recorded);
}

bool Kinship::IsOurs(const Profile& profile) const {
  return profile.life == 0 ||
         Admits({profile.node, profile.directory, profile.cluster, profile.fork.has_value(), profile.has_leader});
}

// An import is unbound until an entry with the cluster id is committed, and any cluster would accept it and replace its
// data. The only evidence that a bound peer is of its own cluster is the operator's `join`, together with committed
// entries that the peer has not purged.
bool Kinship::EndangersImport(const Sighting& sighting) const {
  const Profile& peer = sighting.profile();
  const bool is_import = cluster() == ClusterId() && raft_.log().last();
  if (!is_import || peer.cluster == ClusterId() || peer.standing == Standing::kUnknown || sighting.claims) return false;
  const ClusterId uncommitted = raft_.membership().identity.cluster;
  if (uncommitted != ClusterId()) return uncommitted != peer.cluster;
  const bool is_confirmed = sighting.answer.holds_end > LogIndex(0) && !sighting.answer.has_purged_end;
  return !sighting.is_configured || !is_confirmed;
}

Sighting Kinship::Classify(const Endpoint& address, const Answer& answer, bool claims, bool is_configured) const {
  const Profile& peer = answer.profile;
  Sighting sighting{address, answer, claims, is_configured, IsOurs(peer)};
  sighting.is_fork = peer.fork && peer.cluster != cluster() && Admits(peer.fork->parent, false);
  sighting.endangers_import = EndangersImport(sighting);
  return sighting;
}

}  // namespace metasrv::lifecycle
