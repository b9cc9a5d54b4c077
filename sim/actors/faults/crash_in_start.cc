#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class CrashInStart final : public Fault {
 public:
  using Fault::Fault;
  void Start() override {
    for (const NodeId id : cluster_.ids()) {
      if (cluster_.Running(id) && !cluster_.Ready(id)) MaybeTrigger(id);
    }
  }
  void OnTrace(NodeId node, const TraceEvent& event) override {
    if (event.kind == TraceKind::kStarted) MaybeTrigger(node);
  }

 private:
  // The crash comes within the time of two fsyncs, which is how long the writes of a start take.
  void MaybeTrigger(NodeId node) {
    if (!tools_.Chance("chance", node, tools_.Rate())) return;
    const auto delay = Duration::Micros(static_cast<std::int64_t>(tools_.Draw("delay", 0, 2 * options_.sync_max_us)));
    tools_.Later(delay, [this, node] {
      if (!cluster_.Running(node)) return;
      tools_.Hit();
      tools_.Crash(node, tools_.DrawDuration("down", options_.election_max_ms));
    });
  }
};

}  // namespace

extern const FaultKind k_crash_in_start = {
    .name = "crash_in_start",
    .group = FaultGroup::kTriggered,
    .line = "the power fails for a moment while a node repairs what it has found, names its disk or founds the cluster",
    .options = {PpmPerEvent("crash_in_start_ppm", 150'000, 150'000, 600'000)},
    .prepare =
        [](OptionDraws& draw, RunOptions& o) {
          if (draw.Chance("crash_in_start.founder", 500'000)) o.join_under_faults = 2;
        },
    .make = Make<CrashInStart>,
};

}  // namespace metasrv::sim
