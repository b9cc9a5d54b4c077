#include <algorithm>

#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class WipeInPromotion final : public Fault {
 public:
  using Fault::Fault;
  void OnTrace(NodeId /*leader*/, const TraceEvent& event) override {
    const NodeId node(event.a);
    if (event.kind != TraceKind::kPromoted || !Contains(cluster_.nodes(), node)) return;
    if (tools_.Chance("chance", node, tools_.Rate()))
      tools_.Later(Duration(), [this, node] { tools_.Wipe(roster_.MemberOf(node)); });
  }
};

}  // namespace

extern const FaultKind k_wipe_in_promotion = {
    .name = "wipe_in_promotion",
    .group = FaultGroup::kTriggered,
    .line = "a learner gets an empty disk just when its leader promotes it, and joins again",
    .options = {PpmPerEvent("wipe_in_promotion_ppm", 50'000, 300'000, 800'000)},
    .themes = {Theme::kDisks},
    .prepare =
        [](OptionDraws& draw, RunOptions& o) {
          const std::uint64_t from_join = draw.Between("wipe_in_promotion.join", 0, 1);
          o.join_under_faults = std::max(o.join_under_faults, from_join);
        },
    .make = Make<WipeInPromotion>,
};

}  // namespace metasrv::sim
