// The start of a node whose history diverges from that of its cluster: a leader has found that (docs/decisions/0051),
// or the node has bootstrapped in place of a lost directory. The node's history may have a quorum of its own, so the
// node stays out of elections for as long as the other history may serve clients.
#include <vector>

#include "consensus/quorum.h"
#include "node/lifecycle/lifecycle.h"

namespace metasrv::lifecycle {
namespace {

// Returns whether the peer is empty, or one of the two logs contains the other's committed entries. A purged entry
// cannot be compared, and proves nothing.
bool HasNoOtherHistory(const ProbeResult& peer, const Log& own) {
  const Profile& profile = peer.profile();
  if (profile.status == MemberStatus::kUnknown || profile.has_corrupt_copy) return false;
  if (!profile.last) return true;
  const bool continues_own = peer.answer.holds_end && !peer.answer.has_purged_end;
  const bool is_prefix = profile.committed && own.IdAt(profile.committed->index) == profile.committed;
  return peer.is_own_cluster && (continues_own || is_prefix);
}

}  // namespace

// Returns whether the voters of the other history may still form a quorum. The leader that found the divergence has
// listed them. A leader of release 5 has not, so this node's own voters are used instead.
bool Lifecycle::MayOtherHistoryServe(const View& view) const {
  std::vector<Endpoint> voters = setup_.repair.voters;
  if (voters.empty()) {
    for (const NodeId voter : Without(view.raft.membership().Voters(), setup_.node)) {
      if (view.addresses.contains(voter)) voters.push_back(view.addresses.at(voter));
    }
  }
  if (voters.empty()) return true;
  const std::size_t majority = MajorityOf(voters.size());
  for (const ProbeResult& peer : ProbeResults(view.raft)) {
    // If the peer has a leader, that leader must compare the histories. If it does not contact this node, it may have
    // removed the node.
    if (peer.is_own_cluster && peer.profile().has_leader) return true;
    if (RecordsLostDirectory(peer) && view.raft.cluster() == directory_.record.bootstrapped) return true;
    if (HasNoOtherHistory(peer, view.raft.log())) std::erase(voters, peer.address);
  }
  return voters.size() >= majority;
}

// Having a leader ends the verdict, because a leader's messages reach Raft only after a comparison of the histories has
// found no divergence.
void Lifecycle::Advance(Diverged&, const View& view) {
  if (!has_begun_) return;
  if (HasLeader(view.raft) || !MayOtherHistoryServe(view)) {
    out_.ends_verdict = true;
    AddNote({Note::Kind::kVerdictEnded});
    return Enter(Idle{.must_seek_survivor = IsUnrecordedImport(view.raft)});
  }
  wait_ = {Wait::Reason::kDiverged};
  if (now_ >= deadline_) Fail({ExitReason::kContradicted});
}

}  // namespace metasrv::lifecycle
