// A node whose data is corrupt (docs/decisions/0045). It gives nothing up before the other voters have shown that they
// can replace it.
#include <algorithm>

#include "consensus/quorum.h"
#include "node/lifecycle/lifecycle.h"

namespace metasrv::lifecycle {

bool Lifecycle::LacksState() const {
  return setup_.repair.corruption == io::Corruption::kState ||
         setup_.repair.corruption == io::Corruption::kSuspectState;
}

// The other voter of a pair is in every quorum, and records a new directory without a leader (decision 0013).
bool Lifecycle::CanRefill(NodeId node, const Raft& raft) const {
  const Membership& membership = raft.membership();
  if (node == setup_.node || !raft.CanLead()) return false;
  const auto has_self = [this](const NodeSet& voters) { return Contains(voters, setup_.node); };
  if (membership.Voters() == With({setup_.node}, node)) return std::ranges::all_of(membership.configs, has_self);
  if (!raft.leads()) return false;
  const NodeSet others = Without(With(raft.status().reachable, setup_.node), node);
  return HasQuorum(membership, [&others](NodeId voter) { return Contains(others, voter); });
}

// A cluster that does not list this node may be an empty one that has begun at the same addresses.
std::optional<Sighting> Lifecycle::FindDonor(const Raft& raft) const {
  const io::Repair& repair = setup_.repair;
  for (const Sighting& peer : Sightings(raft)) {
    const bool is_configured =
        peer.is_configured && (repair.cluster == ClusterId() || repair.cluster == peer.profile().cluster);
    const bool can_refill = peer.answer.can_refill.value_or(peer.profile().leads || repair.voters.size() == 1);
    if (can_refill && (peer.claims || is_configured)) return peer;
  }
  return std::nullopt;
}

// A leader counts the answers of its last two heartbeats. After the grace period all of them are newer than this
// process.
void Lifecycle::Advance(Corrupt&, const View& view) {
  wait_ = {Wait::Reason::kJoin};
  if (!has_begun_ || !IsLonely()) return;
  if (const auto donor = FindDonor(view.raft)) return Fail({ExitReason::kSetAside, donor->address});
  wait_ = {Wait::Reason::kCorrupt};
  for (const Sighting& peer : Sightings(view.raft)) {
    const ClusterId own = setup_.repair.cluster;
    if (peer.profile().has_leader && own != ClusterId() && own != peer.profile().cluster)
      wait_ = {Wait::Reason::kOtherCluster, peer.address};
  }
  if (now_ >= deadline_) Fail({ExitReason::kJoinFailed, {}, {}, wait_});
}

// Only a leader sends a state. This node cannot lead, and votes for no shorter log than its own.
void Lifecycle::WatchStateRepair(const View& view) {
  if (!has_begun_ || HasLeader(view.raft)) return;
  const auto donor = FindDonor(view.raft);
  const bool is_partner = donor && view.raft.membership().Voters() == With({setup_.node}, donor->profile().node);
  if (is_partner && !donor->profile().has_leader && donor->profile().last < view.raft.log().last()) {
    return Fail({ExitReason::kSetAside, donor->address});
  }
  if (!IsLonely()) return;
  if (setup_.repair.corruption == io::Corruption::kSuspectState) return Fail({ExitReason::kReopen});
  if (!wait_.needs_operator()) wait_ = {Wait::Reason::kCorrupt};
}

void Lifecycle::Handle(const StateInstalled&, const View&) {
  if (LacksState()) Fail({ExitReason::kReopen});
}

}  // namespace metasrv::lifecycle
