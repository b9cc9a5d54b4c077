#include "sim/base/fault_kind.h"

namespace metasrv::sim {
namespace {

constexpr FaultOption kLossRate = {"loss_ppm", "of the messages", SometimesWide(500'000, 1000, 200'000)};

}  // namespace

extern const FaultKind k_loss = {
    .name = "loss",
    .group = FaultGroup::kInFlight,
    .line = "messages between nodes get lost; on connections, segments are retransmitted",
    .options = {kLossRate},
    .shape = [](const FaultValues& values, io::Faults& world) { world.network.loss_ppm = values.Ppm(kLossRate); },
};

}  // namespace metasrv::sim
