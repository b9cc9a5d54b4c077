#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class IsolateLeader final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    const auto leader = truth_.Leader();
    if (!leader) return;
    tools_.Hit();
    tools_.Isolate(*leader);
  }
};

}  // namespace

extern const FaultKind k_isolate_leader = {
    .name = "isolate_leader",
    .group = FaultGroup::kRecurring,
    .line = "the leader hears nobody and is heard by nobody for a while",
    .options = {EveryMs("isolate_leader_every_ms", 400'000, 300, 3000)},
    .themes = {Theme::kLeaderships, Theme::kLeases},
    .make = Make<IsolateLeader>,
};

}  // namespace metasrv::sim
