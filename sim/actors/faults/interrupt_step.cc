#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class InterruptStep final : public Fault {
 public:
  using Fault::Fault;
  void OnServerStep(NodeId node, server::Step step) override {
    if (step == server::Step::kEnd || !tools_.Chance("chance", node, tools_.Rate())) return;
    // The fault strikes either before the step runs, or while the step waits.
    const std::uint64_t micros = tools_.Draw("at_once", 0, 1) == 0 ? 0 : tools_.Draw("delay", 1, 2000);
    const std::uint32_t incarnation = cluster_.Incarnation(node);
    tools_.Later(Duration::Micros(static_cast<std::int64_t>(micros)), [this, node, step, incarnation] {
      if (cluster_.StepOf(node) != step || cluster_.Incarnation(node) != incarnation) return;
      if (IsStartStep(step) && tools_.Draw("signal", 0, 1) == 0) {
        tools_.Hit("signal_in_start");
        return tools_.StopGracefully(node);
      }
      tools_.Hit(IsStopStep(step) ? "kill_in_stop" : "interrupt_step");
      tools_.TakeDown(node);
    });
  }
};

}  // namespace

extern const FaultKind k_interrupt_step = {
    .name = "interrupt_step",
    .group = FaultGroup::kTriggered,
    .line = "a server is killed in a step of its start or its stop, or gets SIGTERM in a step of its start",
    .options = {PpmPerEvent("interrupt_step_ppm", 200'000, 30'000, 150'000)},
    .more_probes = {"signal_in_start", "kill_in_stop"},
    .make = Make<InterruptStep>,
};

}  // namespace metasrv::sim
