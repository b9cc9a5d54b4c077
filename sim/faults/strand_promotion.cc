#include <algorithm>

#include "sim/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

// A node looks once in a second whether it has its vote.
constexpr std::uint64_t kLongerMs = 1500;

class StrandPromotion final : public Fault {
 public:
  using Fault::Fault;
  // The entry has not left the leader yet.
  void OnTrace(NodeId leader, const TraceEvent& event) override {
    if (event.kind != TraceKind::kPromoted) return;
    const bool others_can_elect = cluster_.Find(leader)->raft().membership().configs.front().size() >= 3;
    if (!others_can_elect || !tools_.Chance("chance", leader, tools_.Rate())) return;
    tools_.Hit();
    const auto knows = [leader, promoted = NodeId(event.a)](NodeId id) { return id == leader || id == promoted; };
    tools_.CutPairs([&](NodeId from, NodeId to) { return knows(from) != knows(to); },
                    tools_.LongCut() + tools_.DrawSpan("longer", kLongerMs));
  }
};

}  // namespace

extern const FaultKind k_strand_promotion = {
    .name = "strand_promotion",
    .group = FaultGroup::kOnState,
    .line = "a leader and the learner that it promotes are cut off together until the others have elected somebody",
    .options = {AtEach("strand_promotion_ppm", 120'000, 500'000, 900'000)},
    .themes = {Theme::kMemberships},
    .prepare =
        [](OptionDraws&, RunOptions& o) {
          if (o.nodes >= 4) o.join_under_faults = std::max<std::uint64_t>(o.join_under_faults, 1);
        },
    .make = Make<StrandPromotion>,
};

}  // namespace metasrv::sim
