#include "sim/cluster/peers/peer_network.h"

#include "io/sim/sim_pipe.h"

namespace metasrv::sim {

PeerNetwork::PeerNetwork(io::World& world, io::SimNetwork& network, const RunOptions& options, Verdict& verdict,
                         Probes& probes)
    : world_(world),
      network_(network),
      verdict_(verdict),
      probes_(probes),
      streams_(world, {.piece_bytes_max = options.peer_piece_bytes, .buffer_bytes = options.peer_buffer_bytes}) {
  network_.SetResetHandler([this](NodeId from, NodeId to) {
    for (const auto& pipe : streams_.Between(from, to)) pipe->Break();
  });
}

}  // namespace metasrv::sim
