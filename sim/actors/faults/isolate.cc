#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class Isolate final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    tools_.Hit();
    tools_.Isolate(tools_.DrawNode());
  }
};

}  // namespace

extern const FaultKind k_isolate = {
    .name = "isolate",
    .group = FaultGroup::kRecurring,
    .line = "a node hears nobody and is heard by nobody for a while",
    .options = {EveryMs("isolate_every_ms", 300'000, 500, 4000)},
    .make = Make<Isolate>,
};

}  // namespace metasrv::sim
