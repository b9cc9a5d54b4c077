#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class Clog final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    const NodeId from = tools_.DrawNode();
    const NodeId to = tools_.DrawNode("other");
    if (from == to) return;
    tools_.Hit();
    cluster_.network().ClogOneWay(from, to);
    tools_.Later(tools_.DrawFaultDuration(), [this, from, to] { cluster_.network().ClogOneWay(from, to, false); });
  }
};

}  // namespace

extern const FaultKind k_clog = {
    .name = "clog",
    .group = FaultGroup::kRecurring,
    .line = "a link holds everything back for a while, and then delivers it at once",
    .options = {EveryMs("clog_every_ms", 250'000, 300, 3000)},
    .themes = {Theme::kSnapshots},
    .make = Make<Clog>,
};

}  // namespace metasrv::sim
