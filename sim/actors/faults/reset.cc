#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class Reset final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    const auto leader = truth_.Leader();
    if (!leader) return;
    tools_.Hit();
    for (const NodeId follower : tools_.DrawMembers()) cluster_.network().ResetConnection(follower, *leader);
  }
};

}  // namespace

extern const FaultKind k_reset = {
    .name = "reset",
    .group = FaultGroup::kRecurring,
    .line = "one follower or several see their connections to a live leader close, as if its process had exited",
    .options = {EveryMs("reset_every_ms", 200'000, 100, 2000)},
    .themes = {Theme::kLeaderships, Theme::kLeases},
    .make = Make<Reset>,
};

}  // namespace metasrv::sim
