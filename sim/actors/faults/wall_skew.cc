#include "sim/base/fault_kind.h"

namespace metasrv::sim {
namespace {

constexpr FaultOption kWallSkewRate = {"wall_skew_max_ms", "how much at most, either way",
                                       SometimesWide(400'000, 1, 5000)};

}  // namespace

extern const FaultKind k_wall_skew = {
    .name = "wall_skew",
    .group = FaultGroup::kMachines,
    .line = "wall clocks are ahead or behind",
    .options = {kWallSkewRate},
    .shape = [](const FaultValues& values,
                io::Faults& world) { world.clock.wall_skew_millis = static_cast<std::int64_t>(values[kWallSkewRate]); },
};

}  // namespace metasrv::sim
