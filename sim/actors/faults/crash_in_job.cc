#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class CrashInJob final : public Fault {
 public:
  using Fault::Fault;
  void OnDiskStep(NodeId node, DiskStep step) override {
    if (step != DiskStep::kJobBegun || !tools_.Chance("chance", node, tools_.Rate())) return;
    tools_.Later(Duration(), [this, node] {
      if (!cluster_.Running(node)) return;
      tools_.Hit();
      tools_.TakeDown(node);
    });
  }
};

}  // namespace

extern const FaultKind k_crash_in_job = {
    .name = "crash_in_job",
    .group = FaultGroup::kTriggered,
    .line = "a node goes down between two file system calls of a log write, a purge, a flush or an install",
    .options = {PpmPerEvent("crash_in_job_ppm", 250'000, 500, 100'000)},
    .themes = {Theme::kDisks},
    .make = Make<CrashInJob>,
};

}  // namespace metasrv::sim
