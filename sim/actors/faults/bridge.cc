#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class Bridge final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    const NodeId bridge = tools_.DrawNode();
    const auto side = tools_.DrawSides();
    tools_.Hit();
    const auto is_apart = [&](NodeId a, NodeId b) { return a != bridge && b != bridge && side(a) != side(b); };
    tools_.CutPairs(is_apart, tools_.DrawFaultDuration());
  }
};

}  // namespace

extern const FaultKind k_bridge = {
    .name = "bridge",
    .group = FaultGroup::kRecurring,
    .line = "two groups hear each other only through one node for a while",
    .options = {EveryMs("bridge_every_ms", 150'000, 500, 4000)},
    .make = Make<Bridge>,
};

}  // namespace metasrv::sim
