#include "sim/base/fault_kind.h"

namespace metasrv::sim {
namespace {

constexpr FaultOption kReorderRate = {"reorder_ppm", "of the messages", SometimesWide(400'000, 1000, 300'000)};

}  // namespace

extern const FaultKind k_reorder = {
    .name = "reorder",
    .group = FaultGroup::kInFlight,
    .line = "messages between nodes overtake each other",
    .options = {kReorderRate},
    .shape = [](const FaultValues& values, io::Faults& world) { world.network.reorder_ppm = values.Ppm(kReorderRate); },
};

}  // namespace metasrv::sim
