#include "sim/base/fault_kind.h"

namespace metasrv::sim {
namespace {

constexpr FaultOption kApiStallRate = {"api_stall_ppm", "of the pieces in which bytes arrive",
                                       SometimesWide(500'000, 100, 20'000)};

}  // namespace

extern const FaultKind k_api_stall = {
    .name = "api_stall",
    .group = FaultGroup::kInFlight,
    .line = "who is connected with a client, or the client, reads nothing for a while",
    .options = {kApiStallRate},
    .shape = [](const FaultValues& values, io::Faults& world) { world.streams.stall_ppm = values.Ppm(kApiStallRate); },
};

}  // namespace metasrv::sim
