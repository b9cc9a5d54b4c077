#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class FaultInTransfer final : public Fault {
 public:
  using Fault::Fault;
  void OnSnapshotChunk(const io::Packet& packet, std::string& /*bytes*/) override {
    if (!tools_.Chance("chance", packet.to, tools_.Rate())) return;
    const std::uint64_t how = tools_.Draw("how", 0, 4);
    tools_.Later(Duration(), [this, how, from = packet.from, to = packet.to] {
      tools_.Hit();
      if (how == 4) return tools_.CutLink(from, to, tools_.DrawFaultDuration());
      if (how != 0) tools_.TakeDown(to);
      if (how == 0 || how == 1) tools_.TakeDown(from);
    });
  }
};

}  // namespace

extern const FaultKind k_fault_in_transfer = {
    .name = "fault_in_transfer",
    .group = FaultGroup::kTriggered,
    .line = "at any piece of a snapshot either end goes down, or both, or the link between them is cut",
    .options = {PpmPerEvent("fault_in_transfer_ppm", 500'000, 20'000, 500'000)},
    .themes = {Theme::kSnapshots},
    .sees_chunks = true,
    .make = Make<FaultInTransfer>,
};

}  // namespace metasrv::sim
