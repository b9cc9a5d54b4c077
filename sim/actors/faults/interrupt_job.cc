#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

constexpr FaultOption kInterruptJobRate = PpmPerEvent("interrupt_job_ppm", 250'000, 20'000, 500'000);
constexpr FaultOption kLane = {"interrupt_job_lane", "the server::Lane whose jobs it follows", Between(1, 9)};
// The minimum pause between two interruptions, so that the cluster still makes progress.
constexpr Duration kJobPauseMin = Duration::Millis(500);

class InterruptJob final : public Fault {
 public:
  using Fault::Fault;
  Duration OnJob(NodeId node, server::Lane lane) override {
    if (lane != static_cast<server::Lane>(tools_.Value(kLane)) || world_.now() < next_at_) return {};
    if (!tools_.Chance("chance", node, tools_.Rate())) return {};
    const Duration delay = tools_.DrawDuration("delay", 2 * options_.election_max_ms);
    next_at_ = world_.now() + delay + kJobPauseMin;
    tools_.Later(Duration(), [this, node, delay] { Interrupt(node, delay); });
    return delay;
  }

 private:
  void Interrupt(NodeId node, Duration span) {
    if (!cluster_.Ready(node)) return;
    tools_.Hit();
    switch (tools_.Draw("how", 0, 4)) {
      case 0: return tools_.TakeDown(node);
      case 1: return tools_.StopGracefully(node);
      case 2: return cluster_.admin().Get(node, "/v1/ctrl/trigger_transfer_leader");
      case 3: return cluster_.admin().Get(node, "/v1/ctrl/trigger_snapshot");
      default: return tools_.Isolate(node, span / 2);
    }
  }

  Instant next_at_;
};

}  // namespace

extern const FaultKind k_interrupt_job = {
    .name = "interrupt_job",
    .group = FaultGroup::kTriggered,
    .line =
        "a background job takes long, and meanwhile its node goes down, stops, transfers leadership, takes a snapshot "
        "or is cut off",
    .options = {kInterruptJobRate, kLane},
    .themes = {Theme::kSnapshots},
    .make = Make<InterruptJob>,
};

}  // namespace metasrv::sim
