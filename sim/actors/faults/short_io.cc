#include "sim/base/fault_kind.h"

namespace metasrv::sim {
namespace {

constexpr FaultOption kShortIoRate = {"short_io_ppm", "of the reads and writes",
                                      SometimesWide(300'000, 5'000, 300'000)};

}  // namespace

extern const FaultKind k_short_io = {
    .name = "short_io",
    .group = FaultGroup::kMachines,
    .line = "a read or a write of a file transfers only a part",
    .options = {kShortIoRate},
    .shape = [](const FaultValues& values, io::Faults& world) { world.disk.short_ppm = values.Ppm(kShortIoRate); },
};

}  // namespace metasrv::sim
