#include "sim/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

constexpr FaultOption kMax = {"stall_max_ms", "the longest time that one hangs", OneOf(500, 2000, 5000), 2000};
constexpr FaultOption kStepDown = {"disk_step_down_ms", "a leader steps down after so long; 0: as in production",
                                   Between(300, 1500)};
constexpr FaultOption kExit = {"disk_exit_ms", "a node ends after so long; 0: as in production", Between(300, 3000)};

class StallDisk final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    NodeId node = tools_.DrawNode();
    const auto leader = cluster_.Leader();
    if (leader && tools_.Draw("leader", 0, 3) != 0) node = *leader;
    io::SimDisk& disk = cluster_.machine(node).disk();
    tools_.Hit();
    disk.SetStalled(true);
    tools_.Later(tools_.DrawSpan("stall", tools_.Value(kMax)), [&disk] { disk.SetStalled(false); });
  }
};

}  // namespace

extern const FaultKind k_stall_disk = {
    .name = "stall_disk",
    .group = FaultGroup::kOverTime,
    .line = "a disk hangs, mostly the leader's, for so long that the node hands over, steps down or ends",
    .options = {EveryMs("stall_disk_every_ms", 200'000, 800, 4000), kMax, kStepDown, kExit},
    .prepare = [](OptionDraws&, RunOptions& o) { o.faults.Set(kExit.name, o.faults[kStepDown] + o.faults[kExit]); },
    .configure =
        [](const FaultValues& values, node::NodeOptions& node) {
          const auto millis = [](std::uint64_t count) { return Duration::Millis(static_cast<std::int64_t>(count)); };
          if (values[kStepDown] > 0) node.disk_step_down_after = millis(values[kStepDown]);
          if (values[kExit] > 0) node.disk_exit_after = millis(values[kExit]);
        },
    .make = Make<StallDisk>,
};

}  // namespace metasrv::sim
