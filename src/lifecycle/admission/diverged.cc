#include "lifecycle/admission/diverged.h"

#include <vector>

#include "consensus/quorum.h"
#include "lifecycle/probes/evidence.h"

namespace metasrv::lifecycle {
namespace {

// Returns whether the peer is empty, or one of the two logs contains the other's committed entries. A purged entry
// cannot be compared, and proves nothing. Nor do equal ids below a later term, whose leader may be the one that has
// convicted this node: after a rollback, two entries can have one id.
bool HasNoOtherHistory(const ProbeResult& peer, const Log& own) {
  const Profile& profile = peer.profile();
  if (profile.has_corrupt_copy) return false;
  if (!profile.last) return true;
  const bool continues_own =
      peer.answer.holds_end && !peer.answer.has_purged_end && profile.last->term <= own.last_term();
  const bool is_prefix = profile.committed && own.IdAt(profile.committed->index) == profile.committed;
  return peer.is_own_cluster && (continues_own || is_prefix);
}

// Returns whether the voters of the other history may still form a quorum. If the verdict does not list them, this
// node's own voters are used instead.
bool MayOtherHistoryServe(const Facts& facts) {
  const Raft& raft = facts.raft;
  std::vector<Endpoint> voters = facts.setup.repair.voters;
  if (voters.empty()) {
    for (const NodeId voter : Without(raft.membership().Voters(), facts.setup.node)) {
      if (facts.view.addresses.contains(voter)) voters.push_back(facts.view.addresses.at(voter));
    }
  }
  if (voters.empty()) return true;
  const std::size_t majority = MajorityOf(voters.size());
  for (const ProbeResult& peer : facts.Peers()) {
    // If the peer has a leader, that leader must compare the histories. If it does not contact this node, it may have
    // removed the node.
    if (peer.is_own_cluster && peer.profile().has_leader) return true;
    if (IsOlderCluster(facts, peer)) return true;
    if (HasNoOtherHistory(peer, raft.log())) std::erase(voters, peer.address);
  }
  return voters.size() >= majority;
}

}  // namespace

// Having a leader ends the verdict, because a leader's messages reach Raft only after a comparison of the histories has
// found no divergence.
Next Diverged::Step(const Facts& facts, Effects& effects) const {
  if (!facts.has_begun) return Wait();
  if (HasLeader(facts.raft) || !MayOtherHistoryServe(facts)) {
    effects.out.ends_verdict = true;
    effects.out.notes.push_back({Note::Kind::kVerdictEnded});
    return ToUndecided{.must_seek_survivor = facts.IsUnrecordedImport()};
  }
  if (deadline_.HasPassed(facts)) return Failure{ExitReason::kContradicted};
  return Wait{Wait::Reason::kDiverged};
}

}  // namespace metasrv::lifecycle
