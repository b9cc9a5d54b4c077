#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "io/sim/sim_network.h"
#include "io/sim/sim_streams.h"
#include "sim/checkers/invariants/transport_contract.h"
#include "sim/world/options.h"
#include "sim/world/probes.h"

namespace metasrv::sim {

// The raft secret of all nodes, if the run has one.
inline constexpr const char* kRaftSecret = "simulated";

// What the raft ports of one run share: the connections between them, and what is known of each message on them.
class PeerNetwork {
 public:
  // Everything borrowed outlives this.
  PeerNetwork(io::World& world, io::SimNetwork& network, const RunOptions& options, Verdict& verdict, Probes& probes);
  PeerNetwork(const PeerNetwork&) = delete;
  PeerNetwork& operator=(const PeerNetwork&) = delete;

  [[nodiscard]] io::SimStreams& streams() { return streams_; }
  // `padding` tells how many bytes the next message, request or reply of a machine carries besides. Empty: none.
  void SetPadding(std::function<std::size_t(NodeId from)> padding) { padding_ = std::move(padding); }

 private:
  friend class ObservedConnections;
  friend class ObservedTransport;

  // A message or a call, by its TransportContract::Id.
  struct Parcel {
    io::Packet packet;     // without its bytes
    std::size_t size = 0;  // without id and padding
    io::Packet reply = {};
    std::size_t reply_size = 0;
  };

  io::World& world_;
  io::SimNetwork& network_;
  Verdict& verdict_;
  Probes& probes_;
  const std::uint64_t calls_max_;  // on one connection
  io::SimStreams streams_;
  TransportContract contract_;
  std::vector<Parcel> parcels_;
  TransportContract::Stream last_stream_ = 0;
  std::function<std::size_t(NodeId from)> padding_;
};

}  // namespace metasrv::sim
