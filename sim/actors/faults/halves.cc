#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class Halves final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    tools_.Hit();
    const auto side = tools_.DrawSides();
    tools_.CutPairs([&](NodeId a, NodeId b) { return side(a) != side(b); }, tools_.DrawFaultDuration());
  }
};

}  // namespace

extern const FaultKind k_halves = {
    .name = "halves",
    .group = FaultGroup::kRecurring,
    .line = "the nodes fall into two groups that do not hear each other for a while",
    .options = {EveryMs("halves_every_ms", 250'000, 500, 4000)},
    .themes = {Theme::kMemberships},
    .make = Make<Halves>,
};

}  // namespace metasrv::sim
