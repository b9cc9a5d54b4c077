#include "sim/faults/framework/fault_kind.h"

namespace metasrv::sim {
namespace {

constexpr FaultOption kRate = {"torn_writes", "1: it may", Between(0, 1)};

}  // namespace

extern const FaultKind k_torn_writes = {
    .name = "torn_writes",
    .group = FaultGroup::kMachines,
    .line = "a crash may leave a damaged record behind what was synced; opening the log drops it",
    .options = {kRate},
    .shape = [](const FaultValues& values, io::Faults& world) { world.disk.torn_writes = values[kRate] != 0; },
};

}  // namespace metasrv::sim
