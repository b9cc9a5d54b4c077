#include <algorithm>

#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

// The cut lasts up to this much longer, because a node checks only once a second whether it has become a voter.
constexpr std::uint64_t kExtraCutMaxMs = 1500;

class StrandPromotion final : public Fault {
 public:
  using Fault::Fault;
  // At this event, the entry with the promotion has not left the leader yet.
  void OnTrace(NodeId leader, const TraceEvent& event) override {
    if (event.kind != TraceKind::kPromoted) return;
    const bool others_can_elect = cluster_.Find(leader)->raft().membership().configs.front().size() >= 3;
    if (!others_can_elect || !tools_.Chance("chance", leader, tools_.Rate())) return;
    tools_.Hit();
    const auto knows = [leader, promoted = NodeId(event.a)](NodeId id) { return id == leader || id == promoted; };
    tools_.CutPairs([&](NodeId from, NodeId to) { return knows(from) != knows(to); },
                    tools_.FailoverTime() + tools_.DrawDuration("longer", kExtraCutMaxMs));
  }
};

}  // namespace

extern const FaultKind k_strand_promotion = {
    .name = "strand_promotion",
    .group = FaultGroup::kTriggered,
    .line = "a leader and the learner that it promotes are cut off together until the others have elected somebody",
    .options = {PpmPerEvent("strand_promotion_ppm", 120'000, 500'000, 900'000)},
    .themes = {Theme::kMemberships},
    .prepare =
        [](OptionDraws&, RunOptions& o) {
          if (o.nodes >= 4) o.join_under_faults = std::max<std::uint64_t>(o.join_under_faults, 1);
        },
    .make = Make<StrandPromotion>,
};

}  // namespace metasrv::sim
