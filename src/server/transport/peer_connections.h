#pragma once

#include "node/context.h"
#include "rpc/peer_transport.h"
#include "server/platform.h"
#include "server/transport/dialers.h"

namespace metasrv::server {

// Owns the transport and the dialers through which a server talks to its peers. Lives on the loop.
class PeerConnections {
 public:
  // The constructor may run off the loop. `platform` outlives this object.
  PeerConnections(rpc::PeerTransportOptions options, Platform& platform, const Dialers& dialers,
                  PeerDialers::ReadTable read_table);

  void Start() { FollowTlsAddresses(); }
  // Requires: the node has stopped.
  void Stop();

  // Returns the transport that the node uses, which the simulator wraps to observe it.
  [[nodiscard]] io::Transport& transport() { return observed_; }
  void AddTo(net::Methods& methods) { transport_.AddTo(methods); }
  [[nodiscard]] rpc::TransportStats Stats() const { return transport_.Stats(); }
  [[nodiscard]] const PeerDialers& dialers() const { return dialers_; }

 private:
  void FollowTlsAddresses();

  const io::Clock& clock_;
  PeerDialers dialers_;
  rpc::PeerTransport transport_;
  io::Transport& observed_;
  node::Timer timer_;
};

}  // namespace metasrv::server
