#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class RecordCorruptionFault final : public Fault {
 public:
  using Fault::Fault;
  // Strikes only in runs with frequent scrubs. At production's interval of ten minutes, no scrub would find the record
  // before the run ends.
  void Strike() override {
    const NodeId node = tools_.DrawNode();
    if (options_.scrub_ms == 0 || !tolerance_.Tolerates(Hazard::kCorruptState, {node})) return;
    if (cluster_.CorruptRecord(node, tools_.Draw("record", 0, 1'000'000))) tools_.Hit();
  }
};

}  // namespace

extern const FaultKind k_bit_rot = {
    .name = "bit_rot",
    .group = FaultGroup::kRecurring,
    .line = "a record of one node's state changes by itself; the others repair it",
    .options = {EveryMs("bit_rot_every_ms", 300'000, 500, 4000)},
    // Often enables the archive, to check that the leader does not upload a corrupt state.
    .prepare =
        [](OptionDraws& draw, RunOptions& o) {
          if (o.scrub_ms != 0 && draw.Chance("bit_rot.archive", 300'000)) o.archive = 1;
        },
    .make = Make<RecordCorruptionFault>,
};

}  // namespace metasrv::sim
