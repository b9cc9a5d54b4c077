#include "sim/base/fault_kind.h"

namespace metasrv::sim {
namespace {

constexpr FaultOption kDiskSlowRate = {"disk_slow_ppm", "of the operations", SometimesWide(300'000, 500, 50'000)};
constexpr FaultOption kFactor = {"disk_slow_factor", "how many times as long", Between(5, 50), 20};

}  // namespace

extern const FaultKind k_disk_slow = {
    .name = "disk_slow",
    .group = FaultGroup::kMachines,
    .line = "some operations of disks take many times as long",
    .options = {kDiskSlowRate, kFactor},
    .shape =
        [](const FaultValues& values, io::Faults& world) {
          world.disk.slow_ppm = values.Ppm(kDiskSlowRate);
          world.disk.slow_factor = static_cast<std::uint32_t>(values[kFactor]);
        },
};

}  // namespace metasrv::sim
