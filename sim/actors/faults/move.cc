#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class Move final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    const NodeSet moved = tools_.DrawMembers();
    if (!tolerance_.Tolerates(Hazard::kMove, moved)) return;
    tools_.Hit();
    if (2 * moved.size() > cluster_.nodes().size()) tools_.Hit("majority_moved");
    for (const NodeId id : moved) {
      tools_.Halt(id);
      cluster_.Move(id);
      tools_.StartAfter(id, tools_.DrawDowntime());
    }
  }
};

}  // namespace

extern const FaultKind k_move = {
    .name = "move",
    .group = FaultGroup::kRecurring,
    .line = "the directories of one node, of some or of all are started at other addresses",
    .options = {EveryMs("move_every_ms", 120'000, 1000, 6000)},
    .more_probes = {"majority_moved"},
    // The fault phase is extended, because replacing a directory or forking takes seconds.
    .prepare = [](OptionDraws& draw, RunOptions& o) { o.fault_ms += draw.Between("move.fault_ms", 0, 6000); },
    .make = Make<Move>,
};

}  // namespace metasrv::sim
