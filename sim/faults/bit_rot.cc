#include "sim/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class BitRot final : public Fault {
 public:
  using Fault::Fault;
  // In production a node reads its rows every ten minutes, so only a run that does it more often can find the record.
  void Strike() override {
    const NodeId node = tools_.DrawNode();
    if (options_.scrub_ms == 0 || !roster_.Tolerates(Hazard::kCorruptState, {node})) return;
    if (cluster_.Rot(node, tools_.Draw("record", 0, 1'000'000))) tools_.Hit();
  }
};

}  // namespace

extern const FaultKind k_bit_rot = {
    .name = "bit_rot",
    .group = FaultGroup::kOverTime,
    .line = "a record of one node's state changes by itself; the others repair it",
    .options = {EveryMs("bit_rot_every_ms", 300'000, 500, 4000)},
    // The leader must not upload a corrupt state.
    .prepare =
        [](OptionDraws& draw, RunOptions& o) {
          if (o.scrub_ms != 0 && draw.Chance("bit_rot.archive", 300'000)) o.archive = 1;
        },
    .make = Make<BitRot>,
};

}  // namespace metasrv::sim
