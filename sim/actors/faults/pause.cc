#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class Pause final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    const NodeId node = tools_.DrawNode();
    if (!cluster_.Running(node) || world_.Paused(node)) return;
    tools_.Hit();
    tools_.Pause(node, tools_.DrawFaultDuration());
  }
};

}  // namespace

extern const FaultKind k_pause = {
    .name = "pause",
    .group = FaultGroup::kRecurring,
    .line = "the process of a node stands still for a while; its disk goes on",
    .options = {EveryMs("pause_every_ms", 250'000, 500, 4000)},
    .make = Make<Pause>,
};

}  // namespace metasrv::sim
