#include <algorithm>

#include "sim/base/fault_kind.h"
#include "sim/base/options.h"

namespace metasrv::sim {
namespace {

constexpr FaultOption kDuplicateRate = {"duplicate_ppm", "of the messages", SometimesWide(500'000, 1000, 200'000)};
constexpr FaultOption kDuplicateDelay = {"duplicate_delay_ms", "how late a copy may be", OneOf(5, 50, 500, 3000), 50};

}  // namespace

extern const FaultKind k_duplicate = {
    .name = "duplicate",
    .group = FaultGroup::kInFlight,
    .line = "messages between nodes arrive twice, the copy up to seconds late",
    .options = {kDuplicateRate, kDuplicateDelay},
    .themes = {Theme::kSnapshots},
    .prepare =
        [](OptionDraws&, RunOptions& o) {
          // In runs that focus on snapshots, frequent and late duplicates make a whole snapshot arrive a second time.
          if (static_cast<Theme>(o.theme) != Theme::kSnapshots) return;
          o.faults.Set(kDuplicateRate.name, std::max<std::uint64_t>(o.faults[kDuplicateRate], 200'000));
          o.faults.Set(kDuplicateDelay.name, 3000);
        },
    .shape =
        [](const FaultValues& values, io::Faults& world) {
          world.network.duplicate_ppm = values.Ppm(kDuplicateRate);
          world.network.duplicate_delay_max = values.Millis(kDuplicateDelay);
        },
};

}  // namespace metasrv::sim
