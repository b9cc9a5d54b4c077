#include "lifecycle/probes/peer_prober.h"

#include <utility>

#include "common/check.h"

namespace metasrv::lifecycle {

void PeerProber::AddHint(const Endpoint& address, bool has_claimed) {
  if (address.host.empty() || (peers_.size() >= kPeersMax && !peers_.contains(address))) return;
  Peer& peer = peers_[address];
  peer.is_hint = true;
  peer.has_claimed |= has_claimed;
}

std::vector<Endpoint> PeerProber::StartDueProbes(Instant now, const ProbeTargets& targets, bool keeps_hints) {
  std::erase_if(peers_, [&](const auto& item) {
    const auto& [address, peer] = item;
    const bool is_useful_hint = peer.is_hint && (!peer.was_tried || (keeps_hints && peer.answer));
    return !peer.is_asking && !is_useful_hint && !targets.contains(address);
  });
  for (const auto& [address, target] : targets) peers_.try_emplace(address);
  std::vector<Endpoint> due;
  for (auto& [address, peer] : peers_) {
    const ProbeTarget target = targets.contains(address) ? targets.at(address) : ProbeTarget{};
    if (peer.is_asking || (peer.asked_at && now < *peer.asked_at + target.interval)) continue;
    peer.is_asking = true;
    peer.asked_at = now;
    peer.expected = target.expected;
    due.push_back(address);
  }
  return due;
}

const PeerProber::Peer& PeerProber::OnResult(Instant now, const Endpoint& address,
                                             std::expected<ProbeResponse, std::string> result) {
  Peer& peer = peers_.at(address);
  CHECK(peer.is_asking);
  peer.is_asking = false;
  peer.was_tried = true;
  peer.timed_out = !result && now - *peer.asked_at >= kProbeTimeout / 2;
  peer.error = result ? std::string() : std::move(result.error());
  peer.answer = result ? std::optional(*std::move(result)) : std::nullopt;
  if (peer.answer) {
    peer.last_answer = peer.answer;
    peer.answered_at = now;
  }
  return peer;
}

const PeerProber::Peer* PeerProber::Find(const Endpoint& address) const {
  const auto found = peers_.find(address);
  return found == peers_.end() ? nullptr : &found->second;
}

bool PeerProber::WasTried(const Endpoint& address) const {
  const Peer* peer = Find(address);
  return peer != nullptr && peer->was_tried;
}

}  // namespace metasrv::lifecycle
