#include <algorithm>

#include "sim/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class Move final : public Fault {
 public:
  using Fault::Fault;
  // A new computer with the same directory, or a new plan of addresses for all.
  void Strike() override {
    const auto& ids = cluster_.ids();
    const NodeId node = tools_.DrawNode();
    if (cluster_.AwaitsRefill() || !tools_.MayLoseDisk(node)) return;
    const bool all =
        tools_.Draw("all", 0, 3) == 0 && std::ranges::all_of(ids, [&](NodeId id) { return tools_.MayLoseDisk(id); });
    tools_.Hit();
    for (const NodeId id : all ? ids : std::vector{node}) {
      cluster_.Crash(id);
      cluster_.Move(id);
      world_.After(tools_.DrawDown(), [this, id] { cluster_.Start(id); });
    }
  }
};

}  // namespace

extern const FaultKind k_move = {
    .name = "move",
    .group = FaultGroup::kOverTime,
    .line = "a directory, or that of every node, is started at another address",
    .options = {EveryMs("move_every_ms", 120'000, 500, 4000)},
    .make = Make<Move>,
};

}  // namespace metasrv::sim
