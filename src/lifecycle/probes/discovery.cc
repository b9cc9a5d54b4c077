#include "lifecycle/probes/discovery.h"

#include <algorithm>
#include <ranges>
#include <utility>

namespace metasrv::lifecycle {
namespace {

constexpr Duration kSlowInterval = Duration::Seconds(2);  // the probe interval for addresses that may never answer

// Adopts the address from a voter's profile. The voter may be at an address that this node's log does not have yet, and
// may be needed to elect a leader.
void LearnAddress(const Profile& profile, const Facts& facts, Output& out) {
  const Raft& raft = facts.raft;
  const bool counts = raft.membership().IsVoter(profile.node) && raft.CountsDisk(profile.node, profile.directory);
  if (!counts || profile.node == facts.setup.node) return;
  if (!facts.classifier().IsOwnCluster(profile) || Contains(facts.view.heard, profile.node)) return;
  if (!Lists(facts.view.addresses, profile.node, profile.address))
    out.addresses.emplace_back(profile.node, profile.address);
}

}  // namespace

// In the steady state only the leader probes, and only the nodes from which it receives no messages: one of them may be
// back with an empty directory.
ProbeTargets ProbeTargetsOf(const Facts& facts, const Search& search) {
  const Setup& setup = facts.setup;
  const View& view = facts.view;
  const bool is_steady = search.is_steady;
  ProbeTargets targets;
  if (!facts.has_begun || (is_steady && !facts.raft.leads())) return targets;
  const auto is_silent = [&](NodeId node) { return node != setup.node && !Contains(view.heard, node); };
  for (const FormerAddress& former : FormerAddresses(facts.raft)) {
    if (!view.addresses.contains(former.node)) targets[former.address] = {.interval = kSlowInterval};
  }
  // A silent node may have moved, know no current address of the cluster, and be reachable only through `join`.
  if (!is_steady || !targets.empty() || std::ranges::any_of(std::views::keys(view.addresses), is_silent)) {
    for (const Endpoint& address : setup.join)
      targets[address] = {.interval = is_steady ? kSlowInterval : kProbeInterval};
  }
  for (const Endpoint& address : setup.repair.voters) {
    if (!is_steady) targets[address] = {};
  }
  for (const Endpoint& address : search.addresses) targets[address] = {};
  for (const auto* addresses : {&view.recorded, &view.addresses}) {
    for (const auto& [node, address] : *addresses) {
      if (Contains(view.upstream, node) || (is_steady && !is_silent(node))) continue;
      targets[address] = {.expected = node};
    }
  }
  targets.erase(setup.address);
  return targets;
}

void OnProbeEnded(ProbeEnded ended, const Facts& facts, const Search& search, PeerProber& prober, Output& out) {
  const Endpoint& own = facts.setup.address;
  const PeerProber::Peer& peer = prober.OnResult(facts.now, ended.address, std::move(ended.result));
  if (!peer.answer || ended.address == own) return;
  const ProbeResponse answer = *peer.answer;
  const Profile& profile = answer.profile;
  const bool is_self = profile.instance_id == facts.setup.instance_id;
  // If the probed name is not the one that the process advertises, it may be stale, or resolve to several processes.
  // The node reconnects unless this process is a useful one.
  const bool can_help = search.seeks_refill ? answer.can_refill : profile.has_leader;
  const bool is_useful =
      peer.expected ? peer.expected == profile.node && profile.status != MemberStatus::kOutside : can_help;
  const bool is_by_alias = profile.address != ended.address;
  if (is_self || (is_by_alias && !is_useful)) out.reconnect.push_back(ended.address);
  // A foreign cluster's peers are of no use. Without entries, either side may still join the other one's cluster.
  const bool may_be_related = profile.fork || answer.claims || !profile.last || !facts.raft.log().last();
  if (is_self || !(facts.classifier().IsOwnCluster(profile) || may_be_related)) return;
  LearnAddress(profile, facts, out);
  if (search.is_steady) return;
  if (is_by_alias && profile.address != own) prober.AddHint(profile.address);
  for (const Endpoint& address : answer.peers) {
    if (address != own) prober.AddHint(address);
  }
}

void OnProbeReceived(const ProbeRequest& question, const Facts& facts, const Search& search, PeerProber& prober,
                     Output& out) {
  const Profile& asker = question.asker;
  if (asker.instance_id == facts.setup.instance_id) return;
  LearnAddress(asker, facts, out);
  const bool claims = question.expected == facts.setup.node && asker.status == MemberStatus::kMember;
  if (!search.is_steady || (claims && !facts.classifier().IsOwnCluster(asker))) prober.AddHint(asker.address, claims);
}

}  // namespace metasrv::lifecycle
