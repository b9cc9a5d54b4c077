#include "sim/base/fault_kind.h"

namespace metasrv::sim {
namespace {

constexpr FaultOption kApiCutRate = {"api_cut_ppm", "of the pieces in which bytes arrive",
                                     SometimesWide(500'000, 100, 20'000)};

}  // namespace

extern const FaultKind k_api_cut = {
    .name = "api_cut",
    .group = FaultGroup::kInFlight,
    .line = "connections of clients break at any byte",
    .options = {kApiCutRate},
    .shape = [](const FaultValues& values, io::Faults& world) { world.streams.cut_ppm = values.Ppm(kApiCutRate); },
};

}  // namespace metasrv::sim
