#include "sim/cluster/peers/peer_network.h"

#include "io/sim/sim_pipe.h"
#include "net/http2.h"

namespace metasrv::sim {

PeerNetwork::PeerNetwork(io::World& world, io::SimNetwork& network, const RunOptions& options, Verdict& verdict,
                         Probes& probes)
    : world_(world),
      network_(network),
      verdict_(verdict),
      probes_(probes),
      calls_max_(options.peer_calls_max),
      streams_(world, {.piece_bytes_max = options.peer_piece_bytes, .buffer_bytes = options.peer_buffer_bytes}),
      contract_(options.peer_queue_bytes,
                options.peer_window_bytes != 0 ? options.peer_window_bytes : net::Http2Options().stream_window,
                verdict) {
  network_.SetResetHandler([this](NodeId from, NodeId to) {
    for (const auto& pipe : streams_.Between(from, to)) pipe->Break();
  });
}

}  // namespace metasrv::sim
