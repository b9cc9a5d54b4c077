#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class FillDisk final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    tools_.Hit();
    io::SimDisk& disk = cluster_.machine(tools_.DrawNode()).disk();
    const node::NodeOptions limits;
    const std::uint64_t how = tools_.Draw("how", 0, 3);
    const std::uint64_t left[] = {limits.disk_free_critical - 1, limits.disk_free_low - 1, limits.disk_free_low - 1, 0};
    disk.SetFreeBytes(left[how]);
    if (how == 1) {
      tools_.Later(tools_.DrawDuration("worse", options_.cut_max_ms / 2), [&disk] {
        if (disk.free_bytes() != UINT64_MAX) disk.SetFreeBytes(0);
      });
    }
    tools_.Later(tools_.DrawFaultDuration(), [&disk] { disk.SetFreeBytes(UINT64_MAX); });
  }
};

}  // namespace

extern const FaultKind k_fill_disk = {
    .name = "fill_disk",
    .group = FaultGroup::kRecurring,
    .line = "little or no space is left on a disk for a while, at once or step by step",
    .options = {EveryMs("fill_disk_every_ms", 200'000, 500, 4000)},
    .make = Make<FillDisk>,
};

}  // namespace metasrv::sim
