#include <algorithm>

#include "sim/base/fault_kind.h"
#include "sim/base/options.h"

namespace metasrv::sim {
namespace {

constexpr FaultOption kDriftRate = {"drift_max_ppm", "how much at most, either way",
                                    SometimesWide(300'000, 100, 50'000)};

}  // namespace

extern const FaultKind k_drift = {
    .name = "drift",
    .group = FaultGroup::kMachines,
    .line = "monotonic clocks run fast or slow",
    .options = {kDriftRate},
    .prepare = [](OptionDraws&,
                  RunOptions& o) { o.lease_drift_ppm = std::max(o.lease_drift_ppm, o.faults[kDriftRate]); },
    .shape = [](const FaultValues& values,
                io::Faults& world) { world.clock.drift_ppm = static_cast<std::int32_t>(values[kDriftRate]); },
};

}  // namespace metasrv::sim
