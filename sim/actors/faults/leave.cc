#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class MemberLeaves final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    const NodeId leaving = tools_.DrawNode();
    const NodeId via = tools_.DrawNode("via");
    if (leaving == via || !tools_.MayLeave(leaving) || !cluster_.Running(via)) return;
    tools_.Hit();
    operator_.Leave(leaving, via);
    if (tools_.Draw("for_good", 0, 2) == 0) return;
    tools_.Later(tools_.DrawDuration("outside", options_.down_max_ms + 200), [this, leaving] {
      if (roster_.Left(leaving)) operator_.Rejoin(leaving);
    });
  }
};

}  // namespace

extern const FaultKind k_leave = {
    .name = "leave",
    .group = FaultGroup::kOperators,
    .line = "somebody removes a node, and mostly lets it join again after a while",
    .options = {EveryMs("leave_every_ms", 250'000, 400, 4000)},
    .themes = {Theme::kMemberships, Theme::kLeaderships},
    .make = Make<MemberLeaves>,
};

}  // namespace metasrv::sim
