#include "io/sim/sim_pipe.h"
#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class PeerSilence final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    const NodeId from = tools_.DrawNode();
    const NodeId to = tools_.DrawNode("other");
    for (const auto& pipe : cluster_.peers().streams().Between(from, to)) {
      tools_.Hit();
      pipe->Silence();
    }
  }
};

}  // namespace

extern const FaultKind k_peer_silence = {
    .name = "peer_silence",
    .group = FaultGroup::kRecurring,
    .line = "a relay swallows all bytes of a connection between nodes, for good; new connections work",
    .options = {EveryMs("peer_silence_every_ms", 150'000, 500, 3000)},
    .needs_streams = true,
    .make = Make<PeerSilence>,
};

}  // namespace metasrv::sim
