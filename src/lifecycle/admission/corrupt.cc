#include "lifecycle/admission/corrupt.h"

#include <algorithm>
#include <optional>
#include <vector>

namespace metasrv::lifecycle {
namespace {

// Returns a peer whose cluster can replace this node's data. The cluster must list this node or be named in `join`,
// because any other may be an empty cluster that was bootstrapped at the same addresses.
std::optional<ProbeResult> FindRepairSource(const Facts& facts) {
  const std::vector<ProbeResult> peers = facts.Peers();
  const auto is_own = [&](const ProbeResult& peer) { return peer.profile().cluster == facts.setup.repair.cluster; };
  // Only the leader offers a refill, and `join` may name just its followers.
  const bool is_configured =
      std::ranges::any_of(peers, [&](const ProbeResult& peer) { return peer.is_configured && is_own(peer); });
  for (const ProbeResult& peer : peers) {
    if (peer.answer.can_refill && (peer.claims() || (is_configured && is_own(peer)))) return peer;
  }
  return std::nullopt;
}

}  // namespace

// The node first waits for the grace period. A leader counts a voter as reachable if it answered one of the last two
// heartbeats, and after the grace period all such answers are newer than this process.
Next Corrupt::Step(const Facts& facts, Effects& /*effects*/) const {
  if (!facts.has_begun || !facts.is_grace_expired) return Wait{Wait::Reason::kJoin};
  if (const auto source = FindRepairSource(facts)) return Failure{ExitReason::kSetAside, source->address};
  Wait wait{Wait::Reason::kCorrupt};
  for (const ProbeResult& peer : facts.Peers()) {
    if (peer.profile().has_leader && !peer.claims() && peer.profile().cluster != facts.setup.repair.cluster)
      wait = {Wait::Reason::kOtherCluster, peer.address};
  }
  if (deadline_.HasPassed(facts)) return Failure{ExitReason::kJoinFailed, {}, {}, wait};
  return wait;
}

// Only a leader can send the node a state. This node cannot lead, and votes for no log that is shorter than its own. So
// in a cluster of two voters where it has the longer log, it must set its directory aside.
Next WatchStateRepair(const Facts& facts, Wait wait) {
  const Raft& raft = facts.raft;
  if (!facts.has_begun || HasLeader(raft)) return wait;
  const auto source = facts.setup.HasCorruptState() ? FindRepairSource(facts) : std::nullopt;
  const bool is_partner = source && raft.membership().Voters() == With({facts.setup.node}, source->profile().node);
  if (is_partner && !source->profile().has_leader && source->profile().last < raft.log().last())
    return Failure{ExitReason::kSetAside, source->address};
  if (!facts.is_grace_expired) return wait;
  if (facts.setup.repair.corruption == io::Corruption::kSuspectState) return Failure{ExitReason::kReopen};
  return wait.needs_operator() ? wait : Wait{Wait::Reason::kCorrupt};
}

}  // namespace metasrv::lifecycle
