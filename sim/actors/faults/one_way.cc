#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class OneWay final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    const NodeId from = tools_.DrawNode();
    const NodeId to = tools_.DrawNode("other");
    const std::uint64_t how = tools_.Draw("how", 0, 2);
    tools_.Hit();
    const auto is_apart = [=](NodeId a, NodeId b) {
      if (how == 0) return a == from && b == to;
      return how == 1 ? a == from : b == to;
    };
    tools_.CutPairs(is_apart, tools_.DrawFaultDuration());
  }
};

}  // namespace

extern const FaultKind k_one_way = {
    .name = "one_way",
    .group = FaultGroup::kRecurring,
    .line = "a link carries nothing one way, or a node is deaf or mute to all, for a while",
    .options = {EveryMs("one_way_every_ms", 250'000, 500, 4000)},
    .make = Make<OneWay>,
};

}  // namespace metasrv::sim
