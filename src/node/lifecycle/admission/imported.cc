// The start of a node whose directory was imported from an export. Either a whole cluster is being restored, or one
// member returns to a cluster that still has *survivors*: members with their original data.

#include <algorithm>

#include "node/lifecycle/lifecycle.h"

namespace metasrv::lifecycle {
namespace {

// Returns whether the peer's cluster can send its data to an emptied directory of this node.
bool OffersRefill(const ProbeResult& peer) {
  return peer.profile().has_leader || peer.answer.can_refill.value_or(false);
}

}  // namespace

bool Lifecycle::IsSeekingSurvivor() const {
  const auto* idle = std::get_if<Idle>(&state_);
  return idle != nullptr ? idle->must_seek_survivor : std::holds_alternative<Imported>(state_);
}

bool Lifecycle::IsUnrecordedImport(const Raft& raft) const {
  const Membership& membership = raft.membership();
  return !StartedEmpty(directory_.id) && directory_.record.former == Incarnation() && !membership.Voters().empty() &&
         membership.identity.Recorded(setup_.node) == Incarnation();
}

// Returns a member of the exported cluster that has everything that the import has. A member that can refill this node
// is preferred, because any other may be a removed node that has not learned of its removal.
std::optional<ProbeResult> Lifecycle::FindSurvivor(const Raft& raft) const {
  // A member may report that this node is no voter there. That shows a stale import only if the import lists this node
  // as a voter and has no cluster id yet. With a cluster id the node has run since, and may be an ordinary learner.
  const bool was_voter = raft.membership().IsVoter(setup_.node) && raft.membership().identity.cluster == ClusterId();
  std::optional<ProbeResult> survivor;
  for (const ProbeResult& peer : ProbeResults(raft, true)) {
    const bool does_not_count = (was_voter && peer.answer.has_no_vote) || !Counts(peer.answer.recorded, directory_.id);
    const bool has_all = peer.answer.holds_end && peer.profile().last >= raft.log().last();
    // An export has no cluster id, and does not show that its cluster is a fork.
    const bool is_own_cluster = peer.is_own_cluster || (peer.profile().fork && cluster(raft) == ClusterId());
    if (!peer.claims || !does_not_count || !has_all || !is_own_cluster) continue;
    if (!survivor || OffersRefill(peer)) survivor.emplace(peer);
  }
  return survivor;
}

// An import has forgotten what its node acknowledged, so a majority of imports must not elect a leader while a survivor
// exists. The node then discards its directory and refills it instead of catching up, because equal entry ids do not
// prove equal logs after an import.
void Lifecycle::Advance(Imported& imported, const View& view) {
  const Raft& raft = view.raft;
  const NodeSet voters = raft.membership().Voters();
  const bool is_in_pair = voters.size() == 2 && Contains(voters, setup_.node);
  if (const std::optional<ProbeResult> survivor = FindSurvivor(raft)) {
    // In a cluster of two voters, any directory at this address may elect the other voter (decision 0013).
    if (is_in_pair || OffersRefill(*survivor)) return Fail({ExitReason::kDiscard, survivor->address});
    imported.survivor = survivor->address;
  } else if (const PeerProber::Peer* peer = imported.survivor ? prober_.Find(*imported.survivor) : nullptr;
             peer != nullptr && peer->answer) {
    imported.survivor.reset();
  }
  if (imported.survivor) {
    wait_ = {Wait::Reason::kSurvivor, *imported.survivor};
    return;
  }
  if (raft.disk_refused() && IsMember(raft)) return AwaitRefusingLeader(raft);
  // A single voter waits for a cluster to claim it, because the cluster may have grown since the export.
  if (voters == NodeSet{setup_.node} && (now_ < imported.until || AwaitsClaim())) return;
  const auto was_asked = [&](NodeId voter) {
    const auto address = view.addresses.find(voter);
    if (address == view.addresses.end() || address->second == setup_.address || Contains(view.upstream, voter))
      return true;
    // In a cluster of two voters the node waits for an actual answer. The other voter would record this directory as it
    // is, and no election succeeds without that voter anyway.
    const PeerProber::Peer* const peer = prober_.Find(address->second);
    return peer != nullptr && (is_in_pair ? peer->answer.has_value() : peer->was_tried);
  };
  if (now_ >= deadline_ || std::ranges::all_of(voters, was_asked)) return Enter(Idle{});
  // A voter that has moved never answers at its recorded address.
  if (LeaderGraceExpired()) wait_ = FindObstacle(raft).value_or(Wait());
}

// A leader has recorded another directory for this node. The node exits only after a probe has reached a peer with a
// leader, because that peer may turn out to be a survivor. An older version does not report its role, so any answer
// from one suffices.
void Lifecycle::AwaitRefusingLeader(const Raft& raft) {
  const auto is_conclusive = [](const ProbeResult& peer) {
    return peer.profile().has_leader || peer.profile().status == MemberStatus::kUnknown;
  };
  if (now_ >= deadline_ || std::ranges::any_of(ProbeResults(raft), is_conclusive))
    Fail({ExitReason::kDirectoryRefused});
}

}  // namespace metasrv::lifecycle
