#include "sim/base/fault_kind.h"

namespace metasrv::sim {
namespace {

constexpr FaultOption kReadSlowRate = {"read_slow_ppm", "of the reads", SometimesWide(500'000, 1000, 600'000)};
constexpr FaultOption kReadSlowMax = {"read_slow_max_ms", "how much longer at most", OneOf(5, 50, 300, 1500), 100};

}  // namespace

extern const FaultKind k_read_slow = {
    .name = "read_slow",
    .group = FaultGroup::kMachines,
    .line = "entries of the log take long to be read back",
    .options = {kReadSlowRate, kReadSlowMax},
    .shape =
        [](const FaultValues& values, io::Faults& world) {
          world.disk.read_slow_ppm = values.Ppm(kReadSlowRate);
          world.disk.read_slow_max = values.Millis(kReadSlowMax);
        },
};

}  // namespace metasrv::sim
