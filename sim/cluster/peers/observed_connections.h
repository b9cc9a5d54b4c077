#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "io/sim/sim_machine.h"
#include "io/stream.h"
#include "sim/cluster/peers/peer_network.h"

namespace metasrv::sim {

// Wraps the dialled and the accepted peer connections of one process. Forwards everything unchanged, and reports it to
// the observers of the PeerNetwork.
class ObservedConnections final : public io::Dialer {
 public:
  // Both arguments outlive this object, which outlives its connections.
  ObservedConnections(PeerNetwork& peers, io::SimMachine& machine);

  [[nodiscard]] std::unique_ptr<io::Stream> Dial(const Endpoint& to) override;
  void Demote(const Endpoint& to, const std::string& address) override { names_.Demote(to.host, address); }
  void Confirm(const Endpoint& to, const std::string& address) override { names_.Confirm(to, address); }
  [[nodiscard]] std::unique_ptr<io::Listener> Listen();

 private:
  class Connection;
  class Listener;

  PeerNetwork& peers_;
  io::SimMachine& machine_;
  io::NameCache names_;
  std::uint64_t last_connection_ = 0;
};

}  // namespace metasrv::sim
