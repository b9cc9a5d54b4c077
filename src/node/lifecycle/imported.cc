// A node whose directory is an import of an export: a whole cluster that is restored, or one member that returns.

#include <algorithm>

#include "node/lifecycle/lifecycle.h"

namespace metasrv::lifecycle {

bool Lifecycle::IsUnrecordedImport(const Raft& raft) const {
  const Membership& membership = raft.membership();
  const bool has_other_voter = membership.Voters().size() > (membership.IsVoter(setup_.node) ? 1U : 0U);
  return !StartedEmpty(directory_.id) && directory_.record.former == Incarnation() && has_other_voter &&
         membership.identity.Recorded(setup_.node) == Incarnation();
}

// A member of the cluster that the export came from, with all that the import has. One with a leader is preferred.
std::optional<Lifecycle::Sighting> Lifecycle::FindSurvivor(const Raft& raft) const {
  std::optional<Sighting> survivor;
  for (const Sighting& peer : RecentSightings()) {
    const bool counts_another = peer.answer.recorded != Incarnation() && peer.answer.recorded != directory_.id;
    const bool has_all = peer.answer.holds_end && peer.profile().last >= raft.log().last();
    // An export has no cluster id, and does not show that its cluster is a fork.
    const bool is_ours = IsOurs(peer.profile(), raft) || (peer.profile().fork && cluster(raft) == ClusterId());
    if (!peer.claims || !counts_another || !has_all || !is_ours) continue;
    if (!survivor || peer.profile().has_leader) survivor.emplace(peer);
  }
  return survivor;
}

// Imports have forgotten what their nodes acknowledged, so a majority of them must not elect a leader beside a
// survivor. The node refills rather than catches up, because equal entry ids do not prove equal logs after an import.
void Lifecycle::Advance(Imported& /*imported*/, const View& view) {
  const Raft& raft = view.raft;
  const NodeSet voters = raft.membership().Voters();
  const bool is_in_pair = voters.size() == 2 && Contains(voters, setup_.node);
  if (const std::optional<Sighting> survivor = FindSurvivor(raft)) {
    // Any directory at this address may elect the other voter of a pair (decision 0013).
    if (survivor->profile().has_leader || is_in_pair) return Fail({ExitReason::kDiscard, survivor->address});
    wait_ = {Wait::Reason::kSurvivor, survivor->address};
    return;
  }
  const auto was_asked = [&](NodeId voter) {
    const auto address = view.addresses.find(voter);
    if (address == view.addresses.end() || address->second == setup_.address || Contains(view.upstream, voter))
      return true;
    // The other voter of a pair would record this directory as it is, and no election succeeds without that voter.
    const Survey::Peer* const peer = survey_.Find(address->second);
    return peer != nullptr && (is_in_pair ? peer->answer.has_value() : peer->was_tried);
  };
  if (now_ >= deadline_ || std::ranges::all_of(voters, was_asked)) Enter(Idle{});
}

}  // namespace metasrv::lifecycle
