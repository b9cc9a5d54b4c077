#include <algorithm>

#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

constexpr FaultOption kStallDiskRate = EveryMs("stall_disk_every_ms", 200'000, 800, 4000);
constexpr FaultOption kStallDiskMax = {"stall_max_ms", "the longest time that one hangs", OneOf(500, 2000, 5000), 2000};
// The first stall can be very long, because a leader steps down only after 10 s, and a node exits after 60 s.
constexpr FaultOption kFirst = {"stall_first_ms", "the first one hangs for so long; 0: as the others",
                                SometimesWide(60'000, 10'000, 120'000)};

class StallDisk final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    NodeId node = tools_.DrawNode();
    const auto leader = truth_.Leader();
    if (leader && tools_.Draw("leader", 0, 3) != 0) node = *leader;
    io::SimDisk& disk = cluster_.machine(node).disk();
    if (world_.now() < long_stall_end_) return;
    tools_.Hit();
    Duration span = tools_.DrawDuration("stall", tools_.Value(kStallDiskMax));
    if (tools_.Value(kFirst) > 0 && long_stall_end_ == Instant()) {
      span = options_.faults.Millis(kFirst);
      long_stall_end_ = world_.now() + span;
    }
    disk.SetStalled(true);
    tools_.Later(span, [&disk] { disk.SetStalled(false); });
  }

 private:
  Instant long_stall_end_;
};

}  // namespace

extern const FaultKind k_stall_disk = {
    .name = "stall_disk",
    .group = FaultGroup::kRecurring,
    .line = "a disk hangs, mostly the leader's, for so long that the node hands over, steps down or ends",
    .options = {kStallDiskRate, kStallDiskMax, kFirst},
    // A long stall needs a long run without other recurring faults, which would restart the node.
    .prepare =
        [](OptionDraws&, RunOptions& o) {
          if (o.faults[kFirst] == 0) return;
          const std::uint64_t rate = o.faults[kStallDiskRate];
          o.faults.SwitchOff(FaultGroup::kRecurring);
          o.faults.Set(kStallDiskRate.name, rate);
          o.fault_ms += o.faults[kFirst];
          o.think_max_ms = std::max<std::uint64_t>(o.think_max_ms, 400);
        },
    .make = Make<StallDisk>,
};

}  // namespace metasrv::sim
