#pragma once

#include <functional>
#include <memory>

#include "io/sim/sim_machine.h"
#include "io/transport.h"
#include "sim/cluster/peers/peer_network.h"

namespace metasrv::server {
struct ApiContext;
}  // namespace metasrv::server

namespace metasrv::sim {

// The transport and the raft port of one process, wired as src/process/meta_process.cc does, over simulated
// connections.
class PeerPort {
 public:
  // Both outlive this.
  PeerPort(PeerNetwork& peers, io::SimMachine& machine);
  ~PeerPort();
  PeerPort(const PeerPort&) = delete;
  PeerPort& operator=(const PeerPort&) = delete;

  // For the node, which this outlives.
  [[nodiscard]] io::Transport& transport();
  // Opens the raft port. `context` outlives the node.
  void Listen(const server::ApiContext& context);
  // Stops the transport and closes the port in good order. Requires: the node has stopped.
  void Drain(std::function<void()> done);
  // Ends the connections of the port at once.
  void Close();

 private:
  struct Parts;
  const std::unique_ptr<Parts> parts_;
};

}  // namespace metasrv::sim
