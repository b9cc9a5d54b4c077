// The start of an empty node with `single` or `bootstrap_if_empty`. It is either the first node of a new cluster or a
// member that has lost its volume, and must find out which before it bootstraps.
#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "common/check.h"
#include "node/lifecycle/lifecycle.h"

namespace metasrv::lifecycle {
namespace {

bool IsEmpty(const Profile& profile) {
  return profile.status == MemberStatus::kOutside && !profile.last && !profile.has_corrupt_copy;
}

// Returns the first address that has not answered as a distinct empty node. A wrong host name may lead to this node
// itself, or to the node of another address, and such an answer says nothing about the intended node.
std::optional<Endpoint> FindNotProvenEmpty(const PeerProber& prober, const Endpoint& own,
                                           const std::vector<Endpoint>& addresses) {
  // Maps the address that a process reports to the address that was probed.
  std::map<Endpoint, Endpoint> asked_at = {{own, own}};
  for (const Endpoint& address : addresses) {
    if (address == own) continue;
    const PeerProber::Peer* peer = prober.Find(address);
    if (peer == nullptr || !peer->answer || !IsEmpty(peer->answer->profile)) return address;
    if (asked_at.emplace(peer->answer->profile.address, address).first->second != address) return address;
  }
  return std::nullopt;
}

}  // namespace

// A node without entries is empty. But if it has a term, a leader has reached it, so `single` alone must not make it
// bootstrap.
bool Lifecycle::IsBootstrapCandidate(const Raft& raft) const {
  if (raft.log().last()) return false;
  if (setup_.mode == StartMode::kSingle) return raft.term() == Term(0) || setup_.asks_archive;
  return setup_.mode == StartMode::kIfAllAreEmpty && directory_.record.follows == ClusterId();
}

// The bootstrap delay is only an optimisation. If a cluster claims this node as a member later, YieldToOlderCluster has
// the same effect.
void Lifecycle::Advance(Listening& listening, const View& view) {
  CHECK(!view.raft.log().last());
  for (const ProbeResult& probe : ProbeResults(view.raft)) {
    if (probe.is_configured && !IsEmpty(probe.profile())) return Enter(Idle{});
    if (!probe.claims) continue;
    AddNote({Note::Kind::kClaimed, probe.address});
    return Enter(Idle{});
  }
  if (now_ < listening.until || AwaitsClaim() || !view.raft.CanLead()) return;
  const bool is_single = setup_.mode == StartMode::kSingle;
  if (!is_single && AwaitsPeers(listening, view.raft)) return;
  if (setup_.asks_archive && AwaitsArchive(listening, view.raft)) return;
  if (is_single && view.raft.term() != Term(0)) return Enter(Idle{});
  if (directory_.record.bootstrapped == ClusterId()) {
    Directory next = directory_;
    next.record.bootstrapped = ClusterId(random_.Next() | 1);
    return Store(std::move(next));
  }
  out_.bootstrap = Bootstrap{directory_.record.bootstrapped};
  Enter(Bootstrapping{});
}

void Lifecycle::Handle(const Bootstrapped&, const View& view) {
  CHECK(std::holds_alternative<Bootstrapping>(state_));
  // Raft ignores the bootstrap when the disk has just become full or stalled.
  if (view.raft.log().last()) {
    Enter(Idle{.must_register = true});
  } else {
    Enter(Listening{now_});
  }
}

// Returns whether the bootstrap must wait for a node of `join`. At the deadline the process exits, so that a supervisor
// can restart it with a corrected `join`, unless a restore from the archive has begun.
bool Lifecycle::AwaitsPeers(const Listening& listening, const Raft& raft) {
  const std::optional<Endpoint> silent = FindPeerWithData(raft);
  if (!silent && HasBootstrapPriority(raft)) return false;
  if (silent && prober_.WasTried(*silent)) {
    const PeerProber::Peer& peer = *prober_.Find(*silent);
    wait_ = {Wait::Reason::kSilentPeer, *silent,
             peer.answer ? "the address leads to the node at " + ToString(peer.answer->profile.address) +
                               "; correct DNS or `join`"
                         : peer.error};
  }
  if (now_ >= deadline_ && !listening.archive) Fail({ExitReason::kJoinFailed, {}, JoinErrors({}), wait_});
  return true;
}

// Of the nodes in `join` that may bootstrap, the one with the lowest id and address does so. This depends only on their
// configurations, so an outdated probe response cannot let two nodes bootstrap.
bool Lifecycle::HasBootstrapPriority(const Raft& raft) const {
  return std::ranges::none_of(ProbeResults(raft), [this](const ProbeResult& peer) {
    const Profile& other = peer.profile();
    return other.may_bootstrap && peer.is_configured &&
           std::tie(other.node, other.address) < std::tie(setup_.node, setup_.address);
  });
}

// Returns whether the bootstrap must wait because the archive may hold an earlier cluster. The first call requests a
// read of the archive.
bool Lifecycle::AwaitsArchive(Listening& listening, const Raft& raft) {
  out_.reads_archive = !listening.archive;
  const ArchiveRead& read = listening.archive ? *listening.archive : listening.archive.emplace();
  if (read.result == ArchiveRead::Result::kNoData) return false;
  const std::optional<Endpoint> voter = FindPeerWithData(raft, read.voters);
  wait_ = {voter && prober_.WasTried(*voter) ? Wait::Reason::kFormerVoter : Wait::Reason::kArchive,
           voter.value_or(Endpoint()), read.detail, read.remedy};
  return true;
}

// Returns an address among `voters` and `join` that may have data. A peer that does not answer counts, because it may
// be partitioned away and still write to the archive.
std::optional<Endpoint> Lifecycle::FindPeerWithData(const Raft& raft, const std::vector<Endpoint>& voters) const {
  for (const auto* addresses : {&voters, &setup_.join}) {
    if (auto unproven = FindNotProvenEmpty(prober_, setup_.address, *addresses)) return unproven;
  }
  if (voters.empty()) return std::nullopt;
  // The archive lags behind its cluster, so it may not list voters that were added recently.
  for (const ProbeResult& probe : ProbeResults(raft)) {
    if (probe.profile().last || probe.profile().has_corrupt_copy) return probe.address;
  }
  return std::nullopt;
}

// A restore needs a listing of the archive that is newer than the responses of the empty voters. So the voters must be
// empty at two consecutive reports.
void Lifecycle::Handle(ArchiveRead read, const View& view) {
  auto* listening = std::get_if<Listening>(&state_);
  if (listening == nullptr) return;
  if (read.result == ArchiveRead::Result::kRefused)
    return Fail({ExitReason::kArchiveHasData, {}, {read.detail}, {.remedy = read.remedy}});
  const bool are_empty = !read.voters.empty() && !FindPeerWithData(view.raft, read.voters);
  const bool voters_were_empty = std::exchange(listening->voters_were_empty, are_empty);
  if (read.result == ArchiveRead::Result::kRestorable && are_empty && voters_were_empty) {
    return Fail({ExitReason::kRestore, {}, {read.detail}});
  }
  listening->archive = std::move(read);
}

// Gives up the cluster that this node has bootstrapped, and that has no other member, if another cluster claims this
// node. That cluster is either older than this directory or a restored copy. Without client data nothing is lost, so
// the node discards its directory for both. With data it stops only for an older cluster, and keeps that data.
void Lifecycle::YieldToOlderCluster(const View& view) {
  const Raft& raft = view.raft;
  if (raft.cluster() == ClusterId() || raft.cluster() != directory_.record.bootstrapped) return;
  if (raft.membership().nodes.size() > 1) return;
  for (const ProbeResult& probe : ProbeResults(raft)) {
    if (!probe.claims || probe.is_own_cluster) continue;
    if (!view.has_client_data) return Fail({ExitReason::kDiscard, probe.address});
    if (!view.has_removed_member && RecordsLostDirectory(probe))
      return Fail({ExitReason::kContradicted, probe.address});
  }
}

// Returns whether the peer's cluster has counted another directory at this node's address. A restored copy has recorded
// none there, so it cannot stop its original.
bool Lifecycle::RecordsLostDirectory(const ProbeResult& peer) const {
  const Incarnation recorded = peer.answer.recorded;
  return peer.claims && !peer.is_own_cluster && recorded != Incarnation() && recorded != directory_.id;
}

}  // namespace metasrv::lifecycle
