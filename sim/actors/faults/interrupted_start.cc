#include "sim/base/fault_kind.h"

namespace metasrv::sim {
namespace {

constexpr FaultOption kInterruptedStartRate = {"interrupted_start_ppm", "of the attempts",
                                               Sometimes(400'000, 200'000, 800'000)};

}  // namespace

extern const FaultKind k_interrupted_start = {
    .name = "interrupted_start",
    .group = FaultGroup::kMachines,
    .line =
        "one file system call of a start, an import or a takeover fails, or the process dies in it; the power may "
        "fail next, and the operator tries again",
    .options = {kInterruptedStartRate},
    .shape = [](const FaultValues& values,
                io::Faults& world) { world.disk.interrupted_ppm = values.Ppm(kInterruptedStartRate); },
};

}  // namespace metasrv::sim
