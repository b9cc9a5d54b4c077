#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class Wipe final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override { tools_.Wipe(tools_.DrawNode()); }
};

}  // namespace

extern const FaultKind k_wipe = {
    .name = "wipe",
    .group = FaultGroup::kRecurring,
    .line = "the disk of a node is exchanged for an empty one, and the node joins again",
    .options = {EveryMs("wipe_every_ms", 200'000, 500, 4000)},
    .themes = {Theme::kDisks},
    .make = Make<Wipe>,
};

}  // namespace metasrv::sim
