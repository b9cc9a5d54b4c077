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

// Where this node dials its peers (docs/SECURITY.md). A peer that has published a TLS address is dialled there and
// nowhere else, if this node has a CA for that. Otherwise it is dialled at its raft port. Lives on the node's loop.
class PeerDialers {
 public:
  using ReadTable = std::function<const NodeTable&()>;

  PeerDialers(const Dialers& dialers, ReadTable read_table);

  // For rpc::PeerTransport.
  [[nodiscard]] std::vector<io::Dialer*> ways() const;
  // The raft addresses of peers that were last dialled elsewhere than the node table says now.
  [[nodiscard]] std::vector<Endpoint> Misdialled() const;
  [[nodiscard]] bool dials_tls_ports() const { return tls_port_ != nullptr; }
  // Of the peers that were last dialled there, by raft address.
  [[nodiscard]] const std::map<Endpoint, Endpoint>& tls_addresses() const { return tls_addresses_; }

 private:
  class Way;

  [[nodiscard]] Endpoint DialledAt(const Endpoint& peer) const;

  const ReadTable read_table_;
  io::Dialer* const tls_port_;
  std::vector<std::unique_ptr<io::Dialer>> ways_;
  std::map<Endpoint, Endpoint> tls_addresses_;
};

}  // namespace metasrv::server
