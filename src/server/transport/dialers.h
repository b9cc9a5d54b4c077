#pragma once

#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "common/ids.h"
#include "io/stream.h"
#include "meta.pb.h"
#include "server/platform.h"

namespace metasrv::server {

using NodeTable = std::map<NodeId, meta::Node>;

// Chooses the address at which this node dials each peer (docs/SECURITY.md). A peer that has published a TLS address is
// dialled only there, provided that this node has a CA to verify it. Any other peer is dialled at its raft port. Lives
// on the node's loop.
class PeerDialers {
 public:
  using ReadTable = std::function<const NodeTable&()>;

  PeerDialers(const Dialers& dialers, ReadTable read_table);

  // Returns the dialers for rpc::PeerTransport: one for each dialer in Dialers::raft_port.
  [[nodiscard]] std::vector<io::Dialer*> routing_dialers() const;
  // Returns the raft addresses of the peers that were last dialled at a different address from the one that the node
  // table now gives.
  [[nodiscard]] std::vector<Endpoint> Misdialled() const;
  [[nodiscard]] bool dials_tls_ports() const { return tls_port_ != nullptr; }
  // Maps the raft address of each peer that was last dialled at a TLS address to that TLS address.
  [[nodiscard]] const std::map<Endpoint, Endpoint>& tls_addresses() const { return tls_addresses_; }

 private:
  class RoutingDialer;

  [[nodiscard]] Endpoint DialledAt(const Endpoint& peer) const;

  const ReadTable read_table_;
  io::Dialer* const tls_port_;
  std::vector<std::unique_ptr<io::Dialer>> routing_dialers_;
  std::map<Endpoint, Endpoint> tls_addresses_;
};

}  // namespace metasrv::server
