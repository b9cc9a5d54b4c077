#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class StopBusy final : public Fault {
 public:
  using Fault::Fault;
  // The leader commits a forwarded write, but the follower stops before it learns that. The follower must not tell its
  // client that the write has failed.
  void Strike() override {
    const auto leader = truth_.Leader();
    const NodeId node = tools_.DrawNode();
    if (!leader || leader == node || !cluster_.Running(node)) return;
    tools_.Hit();
    tools_.CutPairs([&](NodeId from, NodeId to) { return from == leader && to == node; }, tools_.FailoverTime());
    tools_.Write(node);
    tools_.Later(tools_.DrawDuration("write", 20), [this, node] { tools_.StopGracefully(node); });
  }
};

}  // namespace

extern const FaultKind k_stop_busy = {
    .name = "stop_busy",
    .group = FaultGroup::kRecurring,
    .line = "a follower is stopped in good order while a write waits for its leader, and starts again after a while",
    .options = {EveryMs("stop_busy_every_ms", 150'000, 500, 3000)},
    .make = Make<StopBusy>,
};

}  // namespace metasrv::sim
