#include "server/transport/dialers.h"

#include <utility>

#include "node/peers/addresses.h"

namespace metasrv::server {
namespace {

// Returns the TLS address that `node` has published. If that is malformed, the raft address is returned, so that the
// peer is still dialled with TLS and never in plaintext.
std::optional<Endpoint> TlsAddressOf(const meta::Node& node) {
  if (!node.has_raft_tls_advertise_address()) return std::nullopt;
  return SplitHostPort(node.raft_tls_advertise_address()).value_or(node::EndpointOf(node));
}

}  // namespace

// Dials a peer at its published TLS address if it has one, and otherwise through `raft_port`.
class PeerDialers::RoutingDialer final : public io::Dialer {
 public:
  RoutingDialer(PeerDialers& owner, io::Dialer* raft_port) : owner_(owner), raft_port_(raft_port) {}

  [[nodiscard]] std::unique_ptr<io::Stream> Dial(const Endpoint& to) override {
    if (!owner_.dials_tls_ports()) return raft_port_->Dial(to);
    owner_.tls_addresses_.erase(to);
    for (const auto& [id, node] : owner_.read_table_()) {
      const auto address = node::EndpointOf(node) == to ? TlsAddressOf(node) : std::nullopt;
      if (!address) continue;
      const Endpoint& tls_address = owner_.tls_addresses_[to] = *address;
      return owner_.tls_port_->Dial(tls_address);
    }
    return raft_port_->Dial(to);
  }

  void Demote(const Endpoint& to, const std::string& address) override {
    DialerOf(to).Demote(owner_.DialledAt(to), address);
  }
  void Confirm(const Endpoint& to, const std::string& address) override {
    DialerOf(to).Confirm(owner_.DialledAt(to), address);
  }

 private:
  [[nodiscard]] io::Dialer& DialerOf(const Endpoint& to) const {
    return owner_.tls_addresses_.contains(to) ? *owner_.tls_port_ : *raft_port_;
  }

  PeerDialers& owner_;
  io::Dialer* const raft_port_;
};

PeerDialers::PeerDialers(const Dialers& dialers, ReadTable read_table)
    : read_table_(std::move(read_table)), tls_port_(dialers.tls_port) {
  for (io::Dialer* raft_port : dialers.raft_port)
    routing_dialers_.push_back(std::make_unique<RoutingDialer>(*this, raft_port));
}

std::vector<io::Dialer*> PeerDialers::routing_dialers() const {
  std::vector<io::Dialer*> routing_dialers;
  for (const auto& dialer : routing_dialers_) routing_dialers.push_back(dialer.get());
  return routing_dialers;
}

std::vector<Endpoint> PeerDialers::Misdialled() const {
  std::vector<Endpoint> peers;
  for (const auto& [id, node] : read_table_()) {
    const Endpoint peer = node::EndpointOf(node);
    if (TlsAddressOf(node).value_or(peer) != DialledAt(peer)) peers.push_back(peer);
  }
  return peers;
}

Endpoint PeerDialers::DialledAt(const Endpoint& peer) const {
  const auto found = tls_addresses_.find(peer);
  return found == tls_addresses_.end() ? peer : found->second;
}

}  // namespace metasrv::server
