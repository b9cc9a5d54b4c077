#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "io/sim/sim_network.h"
#include "io/sim/sim_streams.h"
#include "sim/base/observer_list.h"
#include "sim/base/options.h"
#include "sim/base/probes.h"
#include "sim/base/verdict.h"
#include "sim/cluster/peers/peer_observer.h"

namespace metasrv::sim {

// The raft secret of all nodes, if the run has one.
inline constexpr const char* kRaftSecret = "simulated";

// The state that all raft ports of a run share: the connections between them, and a record of each message sent.
class PeerNetwork {
 public:
  // Everything borrowed outlives this.
  PeerNetwork(io::World& world, io::SimNetwork& network, const RunOptions& options, Verdict& verdict, Probes& probes);
  PeerNetwork(const PeerNetwork&) = delete;
  PeerNetwork& operator=(const PeerNetwork&) = delete;

  [[nodiscard]] io::SimStreams& streams() { return streams_; }
  [[nodiscard]] ObserverList<PeerObserver>& observers() { return observers_; }
  // `padding` returns how many extra bytes the next message, request or reply of a machine carries. An empty function
  // disables padding.
  void SetPadding(std::function<std::size_t(NodeId from)> padding) { padding_ = std::move(padding); }

 private:
  friend class ObservedConnections;
  friend class ObservedTransport;

  // The record of one message or call. Its PeerObserver::Id, minus one, is its index in `transmissions_`.
  struct Transmission {
    io::Packet packet;     // without its bytes
    std::size_t size = 0;  // without id and padding
    io::Packet reply = {};
    std::size_t reply_size = 0;
  };

  io::World& world_;
  io::SimNetwork& network_;
  Verdict& verdict_;
  Probes& probes_;
  io::SimStreams streams_;
  ObserverList<PeerObserver> observers_;
  std::vector<Transmission> transmissions_;
  std::function<std::size_t(NodeId from)> padding_;
};

}  // namespace metasrv::sim
