#include "sim/base/fault_kind.h"

namespace metasrv::sim {
namespace {

constexpr FaultOption kApiNoFilesRate = {"api_no_files_ppm", "of the connections",
                                         SometimesWide(300'000, 20'000, 700'000)};

}  // namespace

extern const FaultKind k_api_no_files = {
    .name = "api_no_files",
    .group = FaultGroup::kInFlight,
    .line = "a node has no file for a client's connection, and accepts it later",
    .options = {kApiNoFilesRate},
    .shape = [](const FaultValues& values,
                io::Faults& world) { world.streams.no_files_ppm = values.Ppm(kApiNoFilesRate); },
};

}  // namespace metasrv::sim
