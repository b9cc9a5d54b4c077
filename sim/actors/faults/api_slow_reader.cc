#include "sim/base/fault_kind.h"

namespace metasrv::sim {
namespace {

constexpr FaultOption kReadRate = {"api_read_bytes", "that a client reads from a connection in a second",
                                   SometimesWide(250'000, 2'000, 100'000)};

}  // namespace

extern const FaultKind k_api_slow_reader = {
    .name = "api_slow_reader",
    .group = FaultGroup::kInFlight,
    .line = "clients read their connections slowly",
    .options = {kReadRate},
    .shape = [](const FaultValues& values,
                io::Faults& world) { world.streams.read_bytes_per_second = values[kReadRate]; },
};

}  // namespace metasrv::sim
