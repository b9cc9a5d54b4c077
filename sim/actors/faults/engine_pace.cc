#include "sim/base/fault_kind.h"

namespace metasrv::sim {
namespace {

constexpr FaultOption kFlushes = {"engine_flush_ppm",
                                  "of its writes are flushed at once",
                                  {.on_ppm = 300'000, .high = 1'000'000, .choices = {1, 1'000'000}, .choice_count = 2}};
constexpr FaultOption kRounds = {"engine_round_ppm", "of its flushes start a compaction", OneOf(0, 1'000'000)};

}  // namespace

extern const FaultKind k_engine_pace = {
    .name = "engine_pace",
    .group = FaultGroup::kMachines,
    .line = "the engine flushes and compacts always or never by itself",
    .options = {kFlushes, kRounds},
    .shape =
        [](const FaultValues& values, io::Faults& world) {
          world.disk.engine.early_flush_ppm = values.Ppm(kFlushes);
          world.disk.engine.round_ppm = values.Ppm(kRounds);
        },
};

}  // namespace metasrv::sim
