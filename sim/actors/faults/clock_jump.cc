#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

constexpr FaultOption kClockJumpMax = {"clock_jump_max_ms", "the largest jump, either way",
                                       OneOf(3000, 3000, 3 * 3'600'000), 3000};

constexpr std::int64_t kFarOffMs = 600'000;

class ClockJump final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    tools_.Hit();
    io::SimClock& clock = cluster_.machine(tools_.DrawNode()).clock();
    const std::uint64_t limit = tools_.Value(kClockJumpMax);
    const std::int64_t drawn =
        static_cast<std::int64_t>(tools_.Draw("jump", 0, 2 * limit)) - static_cast<std::int64_t>(limit);
    // If the clock is far ahead, a backward jump is the operator setting it right.
    const bool corrects = clock.WallSkew() > kFarOffMs && drawn < 0;
    if (corrects) tools_.Hit("clock_corrected");
    if (corrects) {
      clock.SetWallSkew(0);
    } else {
      clock.JumpWall(drawn);
    }
  }
};

}  // namespace

extern const FaultKind k_clock_jump = {
    .name = "clock_jump",
    .group = FaultGroup::kRecurring,
    .line = "the wall clock of a node jumps, or is set right when it is far off",
    .options = {EveryMs("clock_jump_every_ms", 250'000, 500, 4000), kClockJumpMax},
    .more_probes = {"clock_corrected"},
    .make = Make<ClockJump>,
};

}  // namespace metasrv::sim
