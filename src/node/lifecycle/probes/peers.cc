// Probes of peers: which addresses a process probes, what it learns from the responses, and how it responds itself.
#include <algorithm>
#include <ranges>
#include <utility>

#include "common/check.h"
#include "node/lifecycle/lifecycle.h"

namespace metasrv::lifecycle {
namespace {

constexpr Duration kSlowInterval = Duration::Seconds(2);  // the probe interval for addresses that may never answer

const std::vector<FormerAddress>& FormerAddresses(const Raft& raft) {
  static const std::vector<FormerAddress> kNone;
  const std::optional<Fork>& fork = raft.membership().identity.fork;
  return fork ? fork->former : kNone;
}

bool Has(const std::map<NodeId, Endpoint>& addresses, NodeId node, const Endpoint& address) {
  const auto found = addresses.find(node);
  return found != addresses.end() && found->second == address;
}

// Returns whether the node at `address` belongs to the parent cluster that this fork has left behind.
bool IsOfParent(const Raft& raft, const FormerAddress& address) {
  return std::ranges::find(FormerAddresses(raft), address) != FormerAddresses(raft).end();
}

// Returns whether `log` contains the entry `committed`. A purged entry is assumed to match: it was committed, and
// reaches the asker in a snapshot.
bool Continues(const Log& log, const std::optional<LogId>& committed) {
  return !committed || log.IdAt(committed->index) == committed || committed->index.Next() < log.begin();
}

}  // namespace

// --- sending probes

// Returns whether the node has nothing to find out: it serves in its role and has a leader, or it was removed.
bool Lifecycle::IsInSteadyState(const View& view) const {
  if (const auto* joining = std::get_if<Joining>(&state_)) return joining->was_removed;
  const auto* serving = std::get_if<Serving>(&state_);
  return serving != nullptr && (serving->was_removed || (HasLeader(view.raft) && !NeedsJoin(view.raft)));
}

// In the steady state only the leader probes, and only the nodes from which it receives no messages: one of them may be
// back with an empty directory.
ProbeTargets Lifecycle::ProbeTargetsOf(const View& view) const {
  ProbeTargets targets;
  const bool is_steady = IsInSteadyState(view);
  if (!has_begun_ || (is_steady && !view.raft.leads())) return targets;
  const auto is_silent = [&](NodeId node) { return node != setup_.node && !Contains(view.heard, node); };
  for (const FormerAddress& former : FormerAddresses(view.raft)) {
    if (!view.addresses.contains(former.node)) targets[former.address] = {.interval = kSlowInterval};
  }
  // A silent node may have moved, know no current address of the cluster, and be reachable only through `join`.
  if (!is_steady || !targets.empty() || std::ranges::any_of(std::views::keys(view.addresses), is_silent)) {
    for (const Endpoint& address : setup_.join)
      targets[address] = {.interval = is_steady ? kSlowInterval : kProbeInterval};
  }
  for (const Endpoint& address : setup_.repair.voters) {
    if (!is_steady) targets[address] = {};
  }
  if (const auto* listening = std::get_if<Listening>(&state_); listening != nullptr && listening->archive) {
    for (const Endpoint& address : listening->archive->voters) targets[address] = {};
  }
  // The former address is added explicitly, because a snapshot may remove it from the node table.
  if (const auto* moved = std::get_if<Moved>(&state_)) targets[moved->from] = {};
  for (const auto* addresses : {&view.recorded, &view.addresses}) {
    for (const auto& [node, address] : *addresses) {
      if (Contains(view.upstream, node) || (is_steady && !is_silent(node))) continue;
      targets[address] = {.expected = node};
    }
  }
  targets.erase(setup_.address);
  return targets;
}

void Lifecycle::ProbePeers(const View& view) {
  for (Endpoint& address : prober_.StartDueProbes(now_, ProbeTargetsOf(view), !IsInSteadyState(view))) {
    const std::optional<NodeId> expected = prober_.Find(address)->expected;
    out_.probes.emplace_back(std::move(address), ProbeRequest{ProfileOf(view), expected});
  }
}

void Lifecycle::Handle(ProbeEnded ended, const View& view) {
  const PeerProber::Peer& peer = prober_.OnResult(now_, ended.address, std::move(ended.result));
  if (!peer.answer || peer.answer->profile.instance_id == 0 || ended.address == setup_.address) return;
  const ProbeResponse answer = *peer.answer;
  const Profile& profile = answer.profile;
  const bool is_self = profile.instance_id == setup_.instance_id;
  // If the probed name is not the one that the process advertises, it may be stale, or resolve to several processes.
  // The node reconnects unless this process is a useful one.
  const bool can_help = std::holds_alternative<Corrupt>(state_) ? answer.can_refill.value_or(true) : profile.has_leader;
  const bool is_useful =
      peer.expected ? peer.expected == profile.node && profile.status != MemberStatus::kOutside : can_help;
  const bool is_by_alias = profile.status != MemberStatus::kUnknown && profile.address != ended.address;
  if (is_self || (is_by_alias && !is_useful)) out_.reconnect.push_back(ended.address);
  if (is_self || !(classifier(view.raft).IsOwnCluster(profile) || profile.fork)) return;
  if (is_by_alias && profile.address != setup_.address && !IsInSteadyState(view)) prober_.AddHint(profile.address);
  LearnAddress(profile, view);
  for (const Endpoint& address : answer.peers) {
    if (address != setup_.address && !IsInSteadyState(view)) prober_.AddHint(address);
  }
}

void Lifecycle::Handle(const ProbeReceived& received, const View& view) {
  const Profile& asker = received.question.asker;
  if (asker.instance_id == setup_.instance_id) return;
  LearnAddress(asker, view);
  const bool claims = received.question.expected == setup_.node && asker.status == MemberStatus::kMember;
  if (!IsInSteadyState(view) || (claims && !classifier(view.raft).IsOwnCluster(asker)))
    prober_.AddHint(asker.address, claims);
}

void Lifecycle::Handle(const Contacted& contacted, const View&) { prober_.AddHint(contacted.address, true); }

// Adopts the address from a voter's profile. The voter may be at an address that this node's log does not have yet, and
// may be needed to elect a leader.
void Lifecycle::LearnAddress(const Profile& profile, const View& view) {
  const Raft& raft = view.raft;
  const bool counts = raft.membership().IsVoter(profile.node) && raft.CountsDisk(profile.node, profile.directory);
  if (!counts || profile.node == setup_.node || profile.status == MemberStatus::kUnknown) return;
  if (!classifier(raft).IsOwnCluster(profile) || Contains(view.heard, profile.node)) return;
  if (!Has(view.addresses, profile.node, profile.address)) out_.addresses.emplace_back(profile.node, profile.address);
}

// --- evaluating the responses

// Connections to swapped addresses fail repeatedly, so with `with_recent` one failed probe does not invalidate a recent
// response.
std::vector<ProbeResult> Lifecycle::ProbeResults(const Raft& raft, bool with_recent) const {
  std::vector<ProbeResult> results;
  for (const auto& [address, peer] : prober_.peers()) {
    const bool is_recent = with_recent && now_ <= peer.answered_at + kProbeTimeout;
    const std::optional<ProbeResponse>& answer = is_recent ? peer.last_answer : peer.answer;
    if (!answer || answer->profile.instance_id == setup_.instance_id) continue;
    const bool claims = answer->profile.status == MemberStatus::kUnknown ? peer.has_claimed : answer->claims;
    results.push_back(
        classifier(raft).Classify(address, *answer, claims, std::ranges::count(setup_.join, address) > 0));
  }
  return results;
}

bool Lifecycle::AwaitsClaim() const {
  return std::ranges::any_of(std::views::values(prober_.peers()),
                             [](const PeerProber::Peer& peer) { return peer.has_claimed && !peer.was_tried; });
}

// Returns a reason why this leaderless node may have to wait for the operator, if the probes show one. The advice for
// such a wait discards the directory. So if the directory has entries, a member must have shown that its cluster can do
// without them.
std::optional<Wait> Lifecycle::FindObstacle(const Raft& raft) const {
  const std::optional<LogId> last = raft.log().last();
  const bool is_bound = last || classifier(raft).is_forked();
  const auto obstacle_at = [&](const ProbeResult& peer) -> Wait {
    using enum Wait::Reason;
    const ProbeResponse& answer = peer.answer;
    if (peer.endangers_import) return {answer.profile.has_leader ? kUnprovenImport : kNone, peer.address};
    if (is_bound && !peer.is_own_cluster)
      return {answer.profile.status == MemberStatus::kMember ? kOtherCluster : kNone, peer.address};
    const bool counts =
        Counts(answer.recorded, directory_.id) || (HasNewId() && Counts(answer.recorded, directory_.record.former));
    const bool is_elsewhere = answer.voter_address != setup_.address;
    // An imported peer has recorded no directory ids, so it is no evidence that another directory has replaced this
    // one.
    const bool is_replaced = is_elsewhere && answer.recorded != Incarnation() && answer.profile.last >= last;
    const bool is_superseded = answer.can_refill == true && (IsUnrecordedImport(raft) || is_replaced);
    if (answer.voter_address && !counts && (last ? is_superseded : is_elsewhere))
      return {kNotCounted, *answer.voter_address};
    return {!last && answer.profile.has_corrupt_copy ? kCorruptPeer : kNone, peer.address};
  };
  // A node of `join` ranks highest, because any other node may belong to a cloned cluster.
  std::optional<Wait> found;
  int best = 0;
  for (const ProbeResult& peer : ProbeResults(raft)) {
    const Wait wait = obstacle_at(peer);
    const int rank = 1 + (peer.is_configured ? 2 : 0) + (wait.reason == Wait::Reason::kNotCounted ? 1 : 0);
    if (wait.reason == Wait::Reason::kNone || rank <= best) continue;
    found = wait;
    best = rank;
  }
  return found;
}

// Returns the address of another process that runs as this node and takes precedence, so that this one is a copy.
std::optional<Endpoint> Lifecycle::FindOriginal(const View& view) const {
  for (const ProbeResult& probe : ProbeResults(view.raft)) {
    const Profile& other = probe.profile();
    if (other.instance_id == 0 || other.node != setup_.node || !probe.is_own_cluster) continue;
    const bool has_own_name =
        probe.address == setup_.address && other.cluster != ClusterId() && other.cluster == cluster(view.raft);
    const bool has_own_id = other.directory == directory_.id && !std::holds_alternative<Serving>(state_);
    if (has_own_name || has_own_id || HoldsFormerIdentity(other, view.raft)) return probe.address;
  }
  return std::nullopt;
}

// Returns whether `other` is the original from which this directory has moved. Without a cluster id, only the address
// distinguishes the original from a node with the same id in another cluster.
bool Lifecycle::HoldsFormerIdentity(const Profile& other, const Raft& raft) const {
  const auto* moved = std::get_if<Moved>(&state_);
  if (moved == nullptr) return false;
  if (other.directory == directory_.record.former || other.status == MemberStatus::kUnknown) return true;
  const bool may_be_foreign = cluster(raft) == ClusterId() && other.cluster != ClusterId();
  return other.status == MemberStatus::kMember && (!may_be_foreign || other.address == moved->from);
}

// --- responding to probes

MemberStatus Lifecycle::MemberStatusOf(const View& view) const {
  if (is_storing_ || std::holds_alternative<Failed>(state_)) return MemberStatus::kOutside;
  if (std::holds_alternative<Moved>(state_)) return MemberStatus::kMoved;
  const bool is_member = IsMember(view.raft) && !HasMoved(view) && !std::holds_alternative<Forking>(state_);
  return is_member ? MemberStatus::kMember : MemberStatus::kOutside;
}

Profile Lifecycle::ProfileOf(const View& view) const {
  const Raft& raft = view.raft;
  Profile profile{.node = setup_.node,
                  .directory = directory_.id,
                  .instance_id = setup_.instance_id,
                  .cluster = cluster(raft),
                  .status = MemberStatusOf(view),
                  .address = setup_.address,
                  .client_address = setup_.client_address,
                  .cluster_name = setup_.cluster_name,
                  .term = raft.term(),
                  .last = raft.log().last(),
                  .committed = raft.log().IdBefore(raft.commit_end()),
                  .may_bootstrap = setup_.mode == StartMode::kIfAllAreEmpty || setup_.mode == StartMode::kSingle,
                  .has_corrupt_copy = setup_.repair.keeps_data};
  const std::optional<Fork>& fork = raft.membership().identity.fork;
  if (fork && profile.status != MemberStatus::kOutside && profile.cluster == raft.cluster())
    profile.fork = Fork{fork->parent, fork->entry};
  if (profile.status == MemberStatus::kMember) {
    profile.leads = raft.leads();
    profile.has_leader = HasLeader(raft);
  } else if (profile.status == MemberStatus::kMoved) {
    profile.former = directory_.record.former;
    profile.pledge = directory_.record.pledge;
    profile.collects_pledges = std::get<Moved>(state_).collects_pledges;
    CHECK(!profile.collects_pledges || profile.pledge == Incarnation());
  }
  return profile;
}

// Returns further addresses for the asker to probe. Moved nodes may know only one common address, and find each other
// through the process there.
std::vector<Endpoint> Lifecycle::PeersFor(const Profile& asker, const View& view) const {
  std::vector<Endpoint> peers;
  for (const ProbeResult& probe : ProbeResults(view.raft)) {
    const Profile& other = probe.profile();
    const bool is_related = probe.is_own_cluster || (other.fork && other.fork->parent == cluster(view.raft));
    if (is_related && other.instance_id != asker.instance_id && probe.address != setup_.address)
      peers.push_back(probe.address);
  }
  for (const std::optional<NodeId> node : {std::optional(asker.node), view.raft.leader()}) {
    if (node && view.addresses.contains(*node)) peers.push_back(view.addresses.at(*node));
  }
  return peers;
}

ProbeResponse Lifecycle::AnswerTo(const ProbeRequest& question, const View& view) const {
  const Profile& asker = question.asker;
  const Raft& raft = view.raft;
  ProbeResponse answer{.profile = ProfileOf(view), .peers = PeersFor(asker, view)};
  answer.can_refill = answer.profile.status == MemberStatus::kMember && CanRefill(asker.node, raft);
  // A moved directory of a fork answers too, because it may be the only one that can tell a voter what became of its
  // pledge.
  if (answer.profile.status != MemberStatus::kMember && !answer.profile.fork) return answer;
  answer.recorded = raft.membership().identity.Recorded(asker.node);
  if (Continues(raft.log(), asker.committed)) answer.holds_end = EndOf(asker.committed);
  if (answer.profile.status != MemberStatus::kMember) return answer;
  // The node table keeps a node until its removal is applied.
  const bool is_recorded = Has(view.recorded, asker.node, asker.address) && view.addresses.contains(asker.node);
  const bool is_listed = is_recorded || Has(view.addresses, asker.node, asker.address);
  answer.claims = is_listed && asker.node != setup_.node && !IsOfParent(raft, {asker.node, asker.address});
  answer.has_no_vote = !raft.membership().IsVoter(asker.node);
  // The leader validates a join against the address in the node table, not the one from which it receives the node's
  // messages.
  const auto& addresses = view.recorded.contains(asker.node) ? view.recorded : view.addresses;
  if (!answer.has_no_vote && addresses.contains(asker.node)) answer.voter_address = addresses.at(asker.node);
  const auto is_asker = [&](const FormerAddress& former) { return former.node == asker.node; };
  answer.left_behind = std::ranges::any_of(FormerAddresses(raft), is_asker) && !raft.membership().IsVoter(asker.node);
  answer.has_purged_end = asker.committed && asker.committed->index.Next() < raft.log().begin();
  return answer;
}

}  // namespace metasrv::lifecycle
