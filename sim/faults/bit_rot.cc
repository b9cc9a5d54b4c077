#include <algorithm>

#include "consensus/core.h"
#include "sim/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

constexpr std::size_t kVotersMin = 3;

class BitRot final : public Fault {
 public:
  using Fault::Fault;
  // The others must be able to tell who is wrong.
  void Strike() override {
    const NodeId node = tools_.DrawNode();
    const auto leader = cluster_.Leader();
    if (!leader || cluster_.AnyRotten() || cluster_.AwaitsRefill()) return;
    // Who is damaged does not lead, and may be the only one who has the end of a change under way.
    if (!std::ranges::all_of(cluster_.ids(), [this](NodeId id) { return cluster_.EverJoined(id); })) return;
    const Membership& members = cluster_.Find(*leader)->raft().core().membership().current();
    if (members.IsJoint() || members.Voters().size() < kVotersMin || !members.Contains(node)) return;
    if (cluster_.Rot(node, tools_.Draw("record", 0, 1'000'000))) tools_.Hit();
  }
};

}  // namespace

extern const FaultKind k_bit_rot = {
    .name = "bit_rot",
    .group = FaultGroup::kOverTime,
    .line = "a record of one node's state changes by itself, one node at a time; the others repair it",
    .options = {EveryMs("bit_rot_every_ms", 100'000, 500, 4000)},
    .prepare =
        [](OptionDraws& draw, RunOptions& o) {
          if (o.nodes - o.learners < kVotersMin) return o.faults.Set("bit_rot_every_ms", 0);
          o.scrub_ms = draw.Between("scrub_ms", 100, 2000);
          for (const char* shrinks : {"leave_every_ms", "churn_every_ms", "strand_in_change_every_ms"}) {
            o.faults.Set(shrinks, 0);
          }
          o.healing = static_cast<std::uint64_t>(Healing::kAll);
        },
    .make = Make<BitRot>,
};

}  // namespace metasrv::sim
