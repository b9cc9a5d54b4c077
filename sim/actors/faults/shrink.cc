#include <algorithm>

#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

constexpr Property kMembersStay = {"members within the declared size stay",
                                   "A leader never removes a member merely for being down.", "decision 0050"};
// This is longer than a leader takes to consider a member unreachable.
constexpr Duration kOutage = Duration::Seconds(8);

class Shrink final : public Fault {
 public:
  using Fault::Fault;
  void Start() override {
    const NodeId last = cluster_.nodes().back();
    cluster_.DeclareSize(last.value() + 1);
    if (tools_.Draw("outage", 0, 2) != 0) return Fault::Start();
    const bool was_member = cluster_.Ready(last) && tolerance_.IsInAllMemberships(last);
    tools_.Crash(last, kOutage + Duration::Millis(1));
    tools_.Later(kOutage, [this, last, was_member, restart_count = cluster_.Incarnation(last)] {
      const bool is_untouched = cluster_.Incarnation(last) == restart_count && !roster_.Leaving(last);
      const bool must_stay = was_member && is_untouched && cluster_.copy_count() == 0 && !HasForked();
      if (must_stay && !tolerance_.IsInAllMemberships(last)) tools_.Broken(kMembersStay, Name(last) + " was removed");
    });
  }
  void Strike() override {
    const NodeId last(cluster_.declared_size() - 1);
    if (last <= cluster_.nodes().front() || !tools_.MayLeave(roster_.MemberOf(last))) return;
    tools_.Hit();
    operator_.ShrinkBy(last);
    tools_.Later(tools_.DrawDuration("stop", 2000), [this, last] { tools_.StopGracefully(roster_.MemberOf(last)); });
  }

 private:
  // Returns whether the cluster has forked. A fork drops the members that have not moved, which is no violation.
  [[nodiscard]] bool HasForked() const {
    const auto is_fork = [](const Membership& membership) { return membership.identity.fork.has_value(); };
    return std::ranges::any_of(tolerance_.situation().memberships, is_fork);
  }
};

}  // namespace

extern const FaultKind k_shrink = {
    .name = "shrink",
    .group = FaultGroup::kOperators,
    .line = "the operator lowers the declared size and stops the last node, which the leader is to remove",
    .options = {EveryMs("shrink_every_ms", 60'000, 1000, 6000)},
    .prepare =
        [](OptionDraws& /*draw*/, RunOptions& o) {
          o.declares_size = 1;
          o.fault_ms = std::max<std::uint64_t>(o.fault_ms, kOutage.millis() + 1);
        },
    .make = Make<Shrink>,
};

}  // namespace metasrv::sim
