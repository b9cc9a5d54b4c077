// A node that a leader has convicted of another history (docs/decisions/0051). Its own history may have a quorum
// without that leader, so it stays out of elections for as long as the other history may serve.
#include <vector>

#include "consensus/quorum.h"
#include "node/lifecycle/lifecycle.h"

namespace metasrv::lifecycle {
namespace {

// The peer is empty, or one of the two logs has the other's committed entries. A purged entry proves nothing.
bool HasNoOtherHistory(const Sighting& peer, const Log& own) {
  const Profile& profile = peer.profile();
  if (profile.standing == Standing::kUnknown || profile.keeps_data) return false;
  if (!profile.last) return true;
  const bool continues_own = peer.answer.holds_end && !peer.answer.has_purged_end;
  const bool is_prefix = profile.committed && own.IdAt(profile.committed->index) == profile.committed;
  return peer.is_ours && (continues_own || is_prefix);
}

}  // namespace

// The convicting leader has named its voters. Release 5 has not, so the node's own voters stand in for them.
bool Lifecycle::MayOtherHistoryServe(const View& view) const {
  std::vector<Endpoint> voters = setup_.repair.voters;
  if (voters.empty()) {
    for (const NodeId voter : Without(view.raft.membership().Voters(), setup_.node)) {
      if (view.addresses.contains(voter)) voters.push_back(view.addresses.at(voter));
    }
  }
  if (voters.empty()) return true;
  const std::size_t majority = MajorityOf(voters.size());
  for (const Sighting& peer : Sightings(view.raft)) {
    // A leader compares the histories itself. If it does not reach this node, it may have given the node up.
    if (peer.is_ours && peer.profile().has_leader) return true;
    if (HasNoOtherHistory(peer, view.raft.log())) std::erase(voters, peer.address);
  }
  return voters.size() >= majority;
}

// A leader reaches Raft only after it has compared the histories and found no divergence.
void Lifecycle::Advance(Diverged&, const View& view) {
  if (!has_begun_) return;
  if (HasLeader(view.raft) || !MayOtherHistoryServe(view)) {
    out_.ends_verdict = true;
    Tell({Note::Kind::kVerdictEnded});
    return Enter(Idle{.must_compare = IsUnrecordedImport(view.raft)});
  }
  wait_ = {Wait::Reason::kDiverged};
  if (now_ >= deadline_) Fail({ExitReason::kContradicted});
}

}  // namespace metasrv::lifecycle
