#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class StopLeader final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    const auto leader = truth_.Leader();
    if (!leader || world_.Paused(*leader)) return;
    tools_.Hit();
    tools_.StopGracefully(*leader);
  }
};

}  // namespace

extern const FaultKind k_stop_leader = {
    .name = "stop_leader",
    .group = FaultGroup::kRecurring,
    .line = "the leader is stopped in good order, hands over first, and starts again after a while",
    .options = {EveryMs("stop_leader_every_ms", 200'000, 800, 4000)},
    .themes = {Theme::kLeaderships},
    .make = Make<StopLeader>,
};

}  // namespace metasrv::sim
