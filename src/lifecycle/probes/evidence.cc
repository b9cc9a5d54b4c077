#include "lifecycle/probes/evidence.h"

#include <map>
#include <tuple>

namespace metasrv::lifecycle {
namespace {

// Returns the first address that has not answered as a distinct empty node. A wrong host name may lead to this node
// itself, or to the node of another address, and such an answer says nothing about the intended node.
std::optional<Endpoint> FindNotProvenEmpty(const PeerProber& prober, const Endpoint& own,
                                           const std::vector<Endpoint>& addresses) {
  // The map leads from the address that a process reports to the address that was probed.
  std::map<Endpoint, Endpoint> asked_at = {{own, own}};
  for (const Endpoint& address : addresses) {
    if (address == own) continue;
    const PeerProber::Peer* peer = prober.Find(address);
    if (peer == nullptr || !peer->answer || !peer->answer->profile.IsEmpty()) return address;
    if (asked_at.emplace(peer->answer->profile.address, address).first->second != address) return address;
  }
  return std::nullopt;
}

// Plain imports with different logs may derive different cluster ids. Neither should give way before one has a leader.
bool MayBeFellowImport(const Facts& facts, const ProbeResponse& answer) {
  return facts.raft.membership().identity.cluster == ClusterId() && !StartedEmpty(answer.profile.directory) &&
         answer.recorded == Incarnation() && !answer.profile.has_leader;
}

// The advice for an obstacle discards the directory. So if the directory has entries, a member must have shown that its
// cluster can do without them.
Wait ObstacleAt(const Facts& facts, const ProbeResult& peer) {
  using enum Wait::Reason;
  const ProbeResponse& answer = peer.answer;
  const Directory& directory = facts.directory;
  const std::optional<LogId> last = facts.raft.log().last();
  if ((last || facts.classifier().is_forked()) && !peer.is_own_cluster) {
    const bool is_other = answer.profile.status == MemberStatus::kMember && !MayBeFellowImport(facts, answer);
    return {is_other ? kOtherCluster : kNone, peer.address};
  }
  const bool counts = Counts(answer.recorded, directory.id) ||
                      (directory.HasNewId() && Counts(answer.recorded, directory.record.former));
  const bool is_elsewhere = answer.voter_address != facts.setup.address;
  // An imported peer has recorded no directory ids, so it is no evidence that another directory has replaced this one.
  const bool is_replaced = is_elsewhere && answer.recorded != Incarnation() && answer.profile.last >= last;
  const bool is_superseded = answer.can_refill && (facts.IsUnrecordedImport() || is_replaced);
  if (answer.voter_address && !counts && (last ? is_superseded : is_elsewhere))
    return {kNotCounted, *answer.voter_address};
  return {!last && answer.profile.has_corrupt_copy ? kCorruptPeer : kNone, peer.address};
}

}  // namespace

std::optional<Endpoint> FindPeerWithData(const Facts& facts, const std::vector<Endpoint>& voters) {
  for (const auto* addresses : {&voters, &facts.setup.join}) {
    if (auto unproven = FindNotProvenEmpty(facts.prober, facts.setup.address, *addresses)) return unproven;
  }
  if (voters.empty()) return std::nullopt;
  // The archive lags behind its cluster, so it may not list voters that were added recently.
  for (const ProbeResult& probe : facts.Peers()) {
    if (probe.profile().last || probe.profile().has_corrupt_copy) return probe.address;
  }
  return std::nullopt;
}

// Either of two facts rules out a copy, which has counted no other directory at this address, and has no write from
// before the first one of its original. Log time never goes back, so the second holds whatever the clocks did.
bool IsOlderCluster(const Facts& facts, const ProbeResult& peer) {
  const ProbeResponse& answer = peer.answer;
  const bool records_other = answer.recorded != Incarnation() && answer.recorded != facts.directory.id;
  const bool has_older_write = answer.oldest_import != WallMillis() && answer.oldest_import < facts.view.first_write;
  return facts.classifier().began_empty() && peer.claims() && !peer.is_own_cluster &&
         (records_other || has_older_write);
}

// A member that can refill this node is preferred, because any other may be a removed node that has not learned of its
// removal.
std::optional<ProbeResult> FindSurvivor(const Facts& facts) {
  const Membership& membership = facts.raft.membership();
  const bool has_run = facts.raft.log().last_term() > facts.view.imported_term;
  // A member may report that this node is no voter there. That shows a stale import only if the import lists this node
  // as a voter and has not run since, because it may have become an ordinary learner.
  const bool was_voter = membership.IsVoter(facts.setup.node) && !has_run;
  // An export names no cluster, so a plain import may be from any cluster that claims it.
  const bool is_plain = membership.identity.cluster == ClusterId() && !has_run;
  std::optional<ProbeResult> survivor;
  for (const ProbeResult& peer : facts.Peers(true)) {
    const bool has_all = peer.answer.holds_end && peer.profile().last >= facts.raft.log().last();
    if (!peer.claims() || !has_all || !(peer.is_own_cluster || is_plain)) continue;
    const bool does_not_count =
        (was_voter && peer.answer.has_no_vote) || !Counts(peer.answer.recorded, facts.directory.id);
    // A cluster that would count this directory needs a refill only if it has another id.
    if (!does_not_count && (peer.is_own_cluster || !peer.offers_refill())) continue;
    if (!survivor || peer.offers_refill()) survivor.emplace(peer);
  }
  return survivor;
}

std::optional<Wait> FindFork(const Facts& facts) {
  std::optional<Wait> found;
  for (const ProbeResult& fork : facts.Peers(true)) {
    const bool is_voter = fork.answer.recorded == facts.directory.id;
    if (!fork.is_fork || (!is_voter && !fork.answer.left_behind)) continue;
    const bool fits = CanRepair(fork.answer, facts.raft);
    if (fits && is_voter) return Wait{Wait::Reason::kLeftBehind, fork.address};
    // The operator is shown the fork's own address rather than a stale name that leads there.
    const bool is_better = fits && (!fork.is_by_alias() || !found || !found->is_confirmable());
    if (is_better || !found) found = {fits ? Wait::Reason::kLeftBehind : Wait::Reason::kDivergedFromFork, fork.address};
  }
  return found;
}

// A repair requires that the fork keeps every committed entry of this log, and that no entry id stands for two
// different entries. Either can fail only if the parent cluster kept running after the fork's directories were copied.
bool CanRepair(const ProbeResponse& fork, const Raft& raft) {
  const LogId& first = fork.profile.fork->entry;
  return raft.log().last_term() < first.term && raft.commit_end() <= first.index && fork.holds_end == raft.commit_end();
}

// A node of `join` ranks highest, because any other node may belong to a cloned cluster. An alias ranks lowest, because
// it may be a stale name that the operator cannot look up.
std::optional<Wait> FindObstacle(const Facts& facts) {
  std::optional<Wait> found;
  std::tuple<bool, bool, bool> best;
  for (const ProbeResult& peer : facts.Peers()) {
    const Wait wait = ObstacleAt(facts, peer);
    const std::tuple rank(peer.is_configured, wait.reason == Wait::Reason::kNotCounted, !peer.is_by_alias());
    if (wait.reason == Wait::Reason::kNone || (found && rank <= best)) continue;
    found = wait;
    best = rank;
  }
  return found;
}

std::optional<Endpoint> FindOriginal(const Facts& facts, bool is_serving, bool is_moving) {
  for (const ProbeResult& probe : facts.Peers()) {
    const Profile& other = probe.profile();
    if (other.node != facts.setup.node || !probe.is_own_cluster) continue;
    const bool has_own_name = probe.address == facts.setup.address;
    const bool has_own_id = other.directory == facts.directory.id && !is_serving;
    const bool has_former_id = other.directory == facts.directory.record.former;
    if (has_own_name || has_own_id || (is_moving && (has_former_id || other.status == MemberStatus::kMember)))
      return probe.address;
  }
  return std::nullopt;
}

}  // namespace metasrv::lifecycle
