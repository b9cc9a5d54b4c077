#include "lifecycle/probes/facts.h"

#include <algorithm>
#include <ranges>

namespace metasrv::lifecycle {

// Membership is read from the log, not from the state. After a power loss the state may be far behind, and it catches
// up only under a leader, whose election may need this node.
bool Facts::IsMember() const {
  const Membership& membership = raft.membership();
  if (AwaitsFork()) return false;
  return membership.IsVoter(setup.node) ? raft.CountsDisk(setup.node, directory.id) : membership.Contains(setup.node);
}

// A voter's move ends when its log records the new directory id. A learner has no recorded id, so its address is
// compared instead.
bool Facts::HasMoved() const {
  const Membership& membership = raft.membership();
  if (!directory.HasNewId()) return false;
  if (membership.IsVoter(setup.node)) return membership.identity.Recorded(setup.node) != directory.id;
  if (membership.Contains(setup.node) && RecordedAddress() != setup.address) return true;
  // The cluster may need the former directory id for its quorum, because of a promotion that this log does not have.
  const std::vector<ProbeResult> peers = Peers();
  const auto has_leader = [](const ProbeResult& peer) { return peer.profile().has_leader; };
  const auto records_it = [&](const ProbeResult& peer) { return peer.answer.recorded == directory.record.former; };
  return !HasLeader(raft) && std::ranges::none_of(peers, has_leader) && std::ranges::any_of(peers, records_it);
}

bool Facts::IsUnrecordedImport() const {
  const Membership& membership = raft.membership();
  return !StartedEmpty(directory.id) && directory.record.former == Incarnation() && !membership.Voters().empty() &&
         membership.identity.Recorded(setup.node) == Incarnation();
}

// A node without entries is empty. But if it has a term, a leader has reached it, so `single` alone must not make it
// bootstrap.
bool Facts::IsBootstrapCandidate() const {
  if (raft.log().last()) return false;
  if (setup.mode == StartMode::kSingle) return raft.term() == Term(0) || setup.asks_archive;
  return setup.mode == StartMode::kIfAllAreEmpty;
}

Endpoint Facts::RecordedAddress() const {
  const auto found = view.addresses.find(setup.node);
  return found == view.addresses.end() ? setup.address : found->second;
}

// Connections to swapped addresses fail repeatedly, so with `with_recent` one failed probe does not invalidate a recent
// response.
std::vector<ProbeResult> Facts::Peers(bool with_recent) const {
  std::vector<ProbeResult> results;
  for (const auto& [address, peer] : prober.peers()) {
    const bool is_recent = with_recent && now <= peer.answered_at + kProbeTimeout;
    const std::optional<ProbeResponse>& answer = is_recent ? peer.last_answer : peer.answer;
    if (!answer || answer->profile.instance_id == setup.instance_id) continue;
    results.push_back(classifier().Classify(address, *answer, std::ranges::count(setup.join, address) > 0));
  }
  return results;
}

bool Facts::AwaitsClaim() const {
  return std::ranges::any_of(std::views::values(prober.peers()),
                             [](const PeerProber::Peer& peer) { return peer.has_claimed && !peer.was_tried; });
}

bool Facts::HasTriedJoin() const {
  return std::ranges::all_of(setup.join, [&](const Endpoint& address) { return prober.WasTried(address); });
}

const std::vector<FormerAddress>& FormerAddresses(const Raft& raft) {
  static const std::vector<FormerAddress> kNone;
  const std::optional<Fork>& fork = raft.membership().identity.fork;
  return fork ? fork->former : kNone;
}

}  // namespace metasrv::lifecycle
