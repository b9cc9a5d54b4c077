#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class Crash final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    tools_.Hit();
    tools_.TakeDown(tools_.DrawNode());
  }
};

}  // namespace

extern const FaultKind k_crash = {
    .name = "crash",
    .group = FaultGroup::kRecurring,
    .line = "a node loses its power, is killed or stopped, and starts again after a while",
    .options = {EveryMs("crash_every_ms", 500'000, 500, 4000)},
    .make = Make<Crash>,
};

}  // namespace metasrv::sim
