#include <algorithm>

#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class SlowDisk final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    io::SimDisk& disk = cluster_.machine(tools_.DrawNode()).disk();
    tools_.Hit();
    if (tools_.Draw("how", 0, 3) == 0) {
      disk.SetStalled(true);
    } else {
      disk.SetSlowdown(static_cast<std::uint32_t>(tools_.Draw("factor", 2, FactorMax(disk.faults()))));
    }
    tools_.Later(tools_.DrawFaultDuration(), [&disk] {
      disk.SetStalled(false);
      disk.SetSlowdown(1);
    });
  }

 private:
  // Limits the slowdown, so that an operation that began on the slow disk lasts for seconds, not for the whole run.
  static std::uint64_t FactorMax(const io::DiskFaults& disk) {
    const std::int64_t longest_us = std::max({disk.sync_max, disk.flush_max, Duration::Millis(20)}).micros();
    return std::clamp<std::int64_t>(2'000'000 / (longest_us * (disk.slow_ppm > 0 ? disk.slow_factor : 1)), 2, 60);
  }
};

}  // namespace

extern const FaultKind k_slow_disk = {
    .name = "slow_disk",
    .group = FaultGroup::kRecurring,
    .line = "a disk is slow or stands still for a while",
    .options = {EveryMs("slow_disk_every_ms", 250'000, 500, 4000)},
    .make = Make<SlowDisk>,
};

}  // namespace metasrv::sim
