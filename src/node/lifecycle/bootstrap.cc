// An empty node with `single`: the first node of a new cluster, or a member that has lost its volume.
#include <algorithm>
#include <utility>

#include "common/check.h"
#include "node/lifecycle/lifecycle.h"

namespace metasrv::lifecycle {

// The delay only saves work. A claim that comes later has the same effect, through YieldToOlderCluster.
void Lifecycle::Advance(Listening& listening, const View& view) {
  CHECK(!view.raft.log().last());
  for (const Sighting& sighting : Sightings()) {
    if (!sighting.claims) continue;
    Tell({Note::Kind::kClaimed, sighting.address});
    return Enter(Idle{});
  }
  const auto may_claim = [](const auto& item) { return item.second.has_claimed && !item.second.was_tried; };
  if (now_ < listening.until || std::ranges::any_of(survey_.peers(), may_claim) || !view.raft.CanLead()) return;
  if (directory_.record.bootstrapped == ClusterId()) {
    Directory next = directory_;
    next.record.bootstrapped = ClusterId(random_.Next() | 1);
    return Store(std::move(next));
  }
  out_.bootstrap = Bootstrap{directory_.record.bootstrapped};
  Enter(Bootstrapping{});
}

void Lifecycle::Handle(const Bootstrapped&, const View& view) {
  CHECK(std::holds_alternative<Bootstrapping>(state_));
  // Raft ignores the bootstrap when the disk has just become full or stalled.
  view.raft.log().last() ? Enter(Idle{.must_register = true}) : Enter(Listening{now_});
}

// A cluster that has this node at this address is older than this directory. It stops a cluster that has grown only
// through its leader and with a recorded directory: the operator may have given it up, or restored it elsewhere.
void Lifecycle::YieldToOlderCluster(const View& view) {
  const Raft& raft = view.raft;
  if (raft.cluster() == ClusterId() || raft.cluster() != directory_.record.bootstrapped) return;
  const bool is_unused = raft.membership().nodes.size() == 1 && !view.has_client_data;
  const bool has_grown = raft.membership().Voters().size() > 1;
  for (const Sighting& sighting : Sightings()) {
    const Profile& claimant = sighting.profile();
    if (!sighting.claims || IsOurs(claimant, raft)) continue;
    if (is_unused) return Fail({ExitReason::kDiscard, sighting.address});
    const bool is_release = claimant.standing == Standing::kUnknown;  // it does not tell which address it means
    if (is_release || (has_grown && (!claimant.leads || sighting.answer.recorded == Incarnation()))) continue;
    Directory next = directory_;
    next.record.is_superseded = true;
    Tell({Note::Kind::kClaimed, sighting.address});
    return Store(std::move(next));
  }
}

}  // namespace metasrv::lifecycle
