// A node whose directory is an import of an export: a whole cluster that is restored, or one member that returns.

#include <algorithm>

#include "node/lifecycle/lifecycle.h"

namespace metasrv::lifecycle {
namespace {

bool OffersRefill(const Sighting& peer) { return peer.profile().has_leader || peer.answer.can_refill.value_or(false); }

}  // namespace

bool Lifecycle::IsComparing() const {
  const auto* idle = std::get_if<Idle>(&state_);
  return idle != nullptr ? idle->must_compare : std::holds_alternative<Imported>(state_);
}

bool Lifecycle::IsUnrecordedImport(const Raft& raft) const {
  const Membership& membership = raft.membership();
  return !StartedEmpty(directory_.id) && directory_.record.former == Incarnation() && !membership.Voters().empty() &&
         membership.identity.Recorded(setup_.node) == Incarnation();
}

// A member of the cluster that the export came from, with all that the import has. One that can refill this node is
// preferred, because another one may be a removed node that has not learned of its removal.
std::optional<Sighting> Lifecycle::FindSurvivor(const Raft& raft) const {
  // A learner has no recorded directory, so only a log that has never joined a cluster shows an import.
  const bool was_voter = raft.membership().IsVoter(setup_.node) && raft.membership().identity.cluster == ClusterId();
  std::optional<Sighting> survivor;
  for (const Sighting& peer : Sightings(raft, true)) {
    const bool does_not_count = (was_voter && peer.answer.has_no_vote) || !Counts(peer.answer.recorded, directory_.id);
    const bool has_all = peer.answer.holds_end && peer.profile().last >= raft.log().last();
    // An export has no cluster id, and does not show that its cluster is a fork.
    const bool is_ours = peer.is_ours || (peer.profile().fork && cluster(raft) == ClusterId());
    if (!peer.claims || !does_not_count || !has_all || !is_ours) continue;
    if (!survivor || OffersRefill(peer)) survivor.emplace(peer);
  }
  return survivor;
}

// Imports have forgotten what their nodes acknowledged, so a majority of them must not elect a leader beside a
// survivor. The node refills rather than catches up, because equal entry ids do not prove equal logs after an import.
void Lifecycle::Advance(Imported& imported, const View& view) {
  const Raft& raft = view.raft;
  const NodeSet voters = raft.membership().Voters();
  const bool is_in_pair = voters.size() == 2 && Contains(voters, setup_.node);
  if (const std::optional<Sighting> survivor = FindSurvivor(raft)) {
    // Any directory at this address may elect the other voter of a pair (decision 0013).
    if (is_in_pair || OffersRefill(*survivor)) return Fail({ExitReason::kDiscard, survivor->address});
    imported.survivor = survivor->address;
  } else if (const Survey::Peer* peer = imported.survivor ? survey_.Find(*imported.survivor) : nullptr;
             peer != nullptr && peer->answer) {
    imported.survivor.reset();
  }
  if (imported.survivor) {
    wait_ = {Wait::Reason::kSurvivor, *imported.survivor};
    return;
  }
  if (raft.disk_refused() && IsMember(raft)) return AwaitRefuser(raft);
  // The cluster may have grown since the export.
  if (voters == NodeSet{setup_.node} && (now_ < imported.until || AwaitsClaim())) return;
  const auto was_asked = [&](NodeId voter) {
    const auto address = view.addresses.find(voter);
    if (address == view.addresses.end() || address->second == setup_.address || Contains(view.upstream, voter))
      return true;
    // The other voter of a pair would record this directory as it is, and no election succeeds without that voter.
    const Survey::Peer* const peer = survey_.Find(address->second);
    return peer != nullptr && (is_in_pair ? peer->answer.has_value() : peer->was_tried);
  };
  if (now_ >= deadline_ || std::ranges::all_of(voters, was_asked)) return Enter(Idle{});
  // A voter that has moved never answers at its recorded address.
  if (IsLonely()) wait_ = FindObstacle(raft).value_or(Wait());
}

// A leader counts another directory for this node. A survey must tell whether it is a survivor. An older
// version does not report its role.
void Lifecycle::AwaitRefuser(const Raft& raft) {
  const auto tells = [](const Sighting& peer) {
    return peer.profile().has_leader || peer.profile().standing == Standing::kUnknown;
  };
  if (now_ >= deadline_ || std::ranges::any_of(Sightings(raft), tells)) Fail({ExitReason::kDirectoryRefused});
}

}  // namespace metasrv::lifecycle
