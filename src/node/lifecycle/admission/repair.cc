// The start of a node whose data is corrupt (docs/decisions/0045). The node discards nothing until the other voters
// have shown that they can replace it.
#include <algorithm>

#include "consensus/quorum.h"
#include "node/lifecycle/lifecycle.h"

namespace metasrv::lifecycle {

bool Lifecycle::HasCorruptState() const {
  return setup_.repair.corruption == io::Corruption::kState ||
         setup_.repair.corruption == io::Corruption::kSuspectState;
}

// Returns whether this node's cluster can refill an emptied directory of `node`. That normally needs a leader with a
// quorum without `node`. In a cluster of two voters this node is in every quorum, so it can record a new directory
// without a leader (decision 0013).
bool Lifecycle::CanRefill(NodeId node, const Raft& raft) const {
  const Membership& membership = raft.membership();
  if (node == setup_.node || !raft.CanLead()) return false;
  const auto has_self = [this](const NodeSet& voters) { return Contains(voters, setup_.node); };
  if (membership.Voters() == With({setup_.node}, node)) return std::ranges::all_of(membership.configs, has_self);
  if (!raft.leads()) return false;
  const NodeSet others = Without(With(raft.status().reachable, setup_.node), node);
  return HasQuorum(membership, [&others](NodeId voter) { return Contains(others, voter); });
}

// Returns a peer whose cluster can replace this node's data. The cluster must list this node or be named in `join`,
// because any other may be an empty cluster that was bootstrapped at the same addresses.
std::optional<ProbeResult> Lifecycle::FindRepairSource(const Raft& raft) const {
  const io::Repair& repair = setup_.repair;
  for (const ProbeResult& peer : ProbeResults(raft)) {
    const bool is_configured =
        peer.is_configured && (repair.cluster == ClusterId() || repair.cluster == peer.profile().cluster);
    const bool can_refill = peer.answer.can_refill.value_or(peer.profile().leads || repair.voters.size() == 1);
    if (can_refill && (peer.claims || is_configured)) return peer;
  }
  return std::nullopt;
}

// The node first waits for the grace period. A leader counts a voter as reachable if it answered one of the last two
// heartbeats, and after the grace period all such answers are newer than this process.
void Lifecycle::Advance(Corrupt&, const View& view) {
  wait_ = {Wait::Reason::kJoin};
  if (!has_begun_ || !LeaderGraceExpired()) return;
  if (const auto source = FindRepairSource(view.raft)) return Fail({ExitReason::kSetAside, source->address});
  wait_ = {Wait::Reason::kCorrupt};
  for (const ProbeResult& peer : ProbeResults(view.raft)) {
    const ClusterId own = setup_.repair.cluster;
    if (peer.profile().has_leader && own != ClusterId() && own != peer.profile().cluster)
      wait_ = {Wait::Reason::kOtherCluster, peer.address};
  }
  if (now_ >= deadline_) Fail({ExitReason::kJoinFailed, {}, {}, wait_});
}

// Handles a node with a corrupt state that has no leader, although only a leader can send it a state. This node cannot
// lead, and votes for no log that is shorter than its own. So in a cluster of two voters where it has the longer log,
// it must set its directory aside.
void Lifecycle::WatchStateRepair(const View& view) {
  if (!has_begun_ || HasLeader(view.raft)) return;
  const auto source = FindRepairSource(view.raft);
  const bool is_partner = source && view.raft.membership().Voters() == With({setup_.node}, source->profile().node);
  if (is_partner && !source->profile().has_leader && source->profile().last < view.raft.log().last()) {
    return Fail({ExitReason::kSetAside, source->address});
  }
  if (!LeaderGraceExpired()) return;
  if (setup_.repair.corruption == io::Corruption::kSuspectState) return Fail({ExitReason::kReopen});
  if (!wait_.needs_operator()) wait_ = {Wait::Reason::kCorrupt};
}

void Lifecycle::Handle(const StateInstalled&, const View&) {
  if (HasCorruptState()) Fail({ExitReason::kReopen});
}

}  // namespace metasrv::lifecycle
