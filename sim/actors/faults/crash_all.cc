#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class CrashAll final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    tools_.Hit();
    for (const NodeId id : cluster_.ids()) tools_.Crash(id, tools_.DrawDowntime());
  }
};

}  // namespace

extern const FaultKind k_crash_all = {
    .name = "crash_all",
    .group = FaultGroup::kRecurring,
    .line = "all nodes lose their power at once; each starts again after a while",
    .options = {EveryMs("crash_all_every_ms", 250'000, 1500, 8000)},
    .make = Make<CrashAll>,
};

}  // namespace metasrv::sim
