#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class PeerCut final : public Fault {
 public:
  using Fault::Fault;
  void Start() override {
    tools_.Hit();
    SetRate(tools_.Rate());
  }
  void End() override { SetRate(0); }

 private:
  void SetRate(std::uint64_t ppm) {
    io::StreamFaults faults = cluster_.peers().streams().faults();
    faults.cut_ppm = static_cast<std::uint32_t>(ppm);
    cluster_.peers().streams().SetFaults(faults);
  }
};

}  // namespace

extern const FaultKind k_peer_cut = {
    .name = "peer_cut",
    .group = FaultGroup::kInFlight,
    .line = "connections between nodes are reset at any byte",
    .options = {{{"peer_cut_ppm", "of the pieces in which bytes arrive", SometimesWide(500'000, 500, 30'000)}}},
    .needs_streams = true,
    .make = Make<PeerCut>,
};

}  // namespace metasrv::sim
