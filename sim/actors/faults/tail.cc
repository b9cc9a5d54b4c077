#include "sim/base/fault_kind.h"

namespace metasrv::sim {
namespace {

constexpr FaultOption kTailRate = {"tail_ppm", "of the messages", SometimesWide(400'000, 500, 50'000)};
constexpr FaultOption kTailMax = {"tail_ms", "how much longer at most", Between(20, 800), 200};

}  // namespace

extern const FaultKind k_tail = {
    .name = "tail",
    .group = FaultGroup::kInFlight,
    .line = "some messages between nodes take much longer than most",
    .options = {kTailRate, kTailMax},
    .shape =
        [](const FaultValues& values, io::Faults& world) {
          world.network.tail_ppm = values.Ppm(kTailRate);
          world.network.tail_max = values.Millis(kTailMax);
        },
};

}  // namespace metasrv::sim
