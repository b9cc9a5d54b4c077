#include "sim/base/fault_kind.h"

namespace metasrv::sim {
namespace {

constexpr FaultOption kColdRowsRate = {"cold_rows_ppm", "of the reads from the engine",
                                       SometimesWide(250'000, 20'000, 900'000)};

}  // namespace

extern const FaultKind k_cold_rows = {
    .name = "cold_rows",
    .group = FaultGroup::kMachines,
    .line = "rows are missing from the engine's cache, so that non-blocking reads give up",
    .options = {kColdRowsRate},
    .shape = [](const FaultValues& values,
                io::Faults& world) { world.disk.engine.would_block_ppm = values.Ppm(kColdRowsRate); },
};

}  // namespace metasrv::sim
