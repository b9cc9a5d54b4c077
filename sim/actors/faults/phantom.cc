#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class Phantom final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    const NodeId via = tools_.DrawNode("via");
    if (!cluster_.Ready(via)) return;
    tools_.Hit();
    operator_.JoinPhantom(via);
  }
};

}  // namespace

extern const FaultKind k_phantom = {
    .name = "phantom",
    .group = FaultGroup::kOperators,
    .line = "somebody lets a node join that nobody can reach",
    .options = {EveryMs("phantom_every_ms", 60'000, 500, 4000)},
    .themes = {Theme::kMemberships},
    .make = Make<Phantom>,
};

}  // namespace metasrv::sim
