#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class OvertakeLoad final : public Fault {
 public:
  using Fault::Fault;
  void OnTrace(NodeId node, const TraceEvent& event) override {
    if (event.kind != TraceKind::kLoadAsked || event.b == 0) return;
    if (!tools_.Chance("chance", node, tools_.Rate())) return;
    tools_.Hit();
    io::SimDisk& disk = cluster_.machine(node).disk();
    disk.SetStalled(true, io::DiskPart::kLogReads);
    tools_.Later(Duration(), [this, node] { tools_.Isolate(node, tools_.FailoverTime()); });
    tools_.Later(tools_.FailoverTime() * 2, [&disk] { disk.SetStalled(false, io::DiskPart::kLogReads); });
  }
};

}  // namespace

extern const FaultKind k_overtake_load = {
    .name = "overtake_load",
    .group = FaultGroup::kTriggered,
    .line = "what a leader reads back from its log is held until it has heard of another leader",
    .options = {PpmPerEvent("overtake_load_ppm", 300'000, 20'000, 600'000)},
    .make = Make<OvertakeLoad>,
};

}  // namespace metasrv::sim
