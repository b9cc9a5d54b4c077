#include "lifecycle/admission/imported.h"

#include <algorithm>

#include "lifecycle/probes/evidence.h"

namespace metasrv::lifecycle {

// An import has forgotten what its node acknowledged, so a majority of imports must not elect a leader while a survivor
// exists. The node then discards its directory and refills it instead of catching up, because equal entry ids do not
// prove equal logs after an import.
Next Imported::Step(const Facts& facts, Effects& /*effects*/) {
  const View& view = facts.view;
  const NodeSet voters = facts.raft.membership().Voters();
  const bool is_in_pair = voters.size() == 2 && Contains(voters, facts.setup.node);
  if (const std::optional<ProbeResult> survivor = FindSurvivor(facts)) {
    // In a cluster of two voters, any directory at this address may elect the other voter (decision 0013).
    if (is_in_pair || survivor->offers_refill()) return Failure{ExitReason::kDiscard, survivor->address};
    survivor_ = survivor->address;
  } else if (const PeerProber::Peer* peer = survivor_ ? facts.prober.Find(*survivor_) : nullptr;
             peer != nullptr && peer->answer) {
    survivor_.reset();
  }
  if (survivor_) return Wait{Wait::Reason::kSurvivor, *survivor_};
  if (facts.raft.disk_refused() && facts.IsMember()) return AwaitRefusingLeader(facts);
  // A single voter waits for a cluster to claim it, because the cluster may have grown since the export.
  if (voters == NodeSet{facts.setup.node} && (facts.now < until_ || facts.AwaitsClaim())) return Wait();
  const auto was_asked = [&](NodeId voter) {
    const auto address = view.addresses.find(voter);
    if (address == view.addresses.end() || address->second == facts.setup.address || Contains(view.upstream, voter))
      return true;
    // In a cluster of two voters the node waits for an actual answer. The other voter would record this directory as it
    // is, and no election succeeds without that voter anyway.
    const PeerProber::Peer* const peer = facts.prober.Find(address->second);
    return peer != nullptr && (is_in_pair ? peer->answer.has_value() : peer->was_tried);
  };
  if (deadline_.HasPassed(facts) || std::ranges::all_of(voters, was_asked)) return ToUndecided();
  // A voter that has moved never answers at its recorded address.
  return facts.is_grace_expired ? FindObstacle(facts).value_or(Wait()) : Wait();
}

// A leader has recorded another directory for this node. The node exits only after a probe has reached a peer that
// knows that too, and whose log is as new as its own, because that peer may turn out to be a survivor.
Next Imported::AwaitRefusingLeader(const Facts& facts) const {
  const auto is_current = [&facts](const ProbeResult& peer) {
    return !Counts(peer.answer.recorded, facts.directory.id) && peer.profile().last >= facts.raft.log().last();
  };
  if (deadline_.HasPassed(facts) || std::ranges::any_of(facts.Peers(), is_current))
    return Failure{ExitReason::kDirectoryRefused};
  return Wait();
}

}  // namespace metasrv::lifecycle
