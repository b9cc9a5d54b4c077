#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class MoveAfterRemoval final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    const NodeId leaving = tools_.DrawNode();
    const auto leader = truth_.Leader();
    if (!leader || leaving == *leader || cluster_.copy_count() > 0 || !tools_.MayLeave(leaving)) return;
    tools_.Isolate(leaving, Duration::Seconds(60));
    operator_.Leave(leaving, *leader);
    tools_.Later(tools_.DrawDuration("pause", 300), [this, leaving] { MoveAllBut(leaving); });
  }

 private:
  void MoveAllBut(NodeId removed) {
    const NodeSet moved = Without(cluster_.nodes(), removed);
    if (!roster_.Left(removed) || cluster_.copy_count() > 0 || !tolerance_.Tolerates(Hazard::kMove, moved)) return;
    tools_.Hit();
    for (const NodeId id : moved) {
      tools_.Halt(id);
      cluster_.Move(id);
      tools_.StartAfter(id, tools_.DrawDowntime());
    }
  }
};

}  // namespace

extern const FaultKind k_move_after_removal = {
    .name = "move_after_removal",
    .group = FaultGroup::kOperators,
    .line = "a node is removed while it is cut off, and right afterwards all others are started at other addresses",
    .options = {EveryMs("move_after_removal_every_ms", 30'000, 1000, 4000)},
    .make = Make<MoveAfterRemoval>,
};

}  // namespace metasrv::sim
