// Early elections after the leader's process has exited, and after a takeover from upstream. Both only change when a
// follower campaigns and when its leader stickiness ends. Pre-vote and quorum still decide, so a leader that reaches a
// quorum is not deposed (thesis §9.6).
#include <algorithm>

#include "common/check.h"
#include "consensus/core.h"

namespace metasrv {
namespace {

// Returns the gap between the campaigns of two voters. It is long enough for an election on a local network: 20 ms with
// the default heartbeat interval.
Duration CampaignSlotOf(const RaftOptions& options) { return options.heartbeat_interval / 25; }

}  // namespace

void RaftCore::Handle(const Disconnected& disconnected) {
  const auto* follower = std::get_if<Follower>(&role_);
  if (follower == nullptr || follower->leader != disconnected.node) return;
  CampaignInTurn(Without(membership_.current().Voters(), disconnected.node));
}

// A directory that was just converted from upstream has promised nothing to a leader of this program. With leases the
// node still observes the leader stickiness of a restart, because the operator may have restored upstream's files over
// a directory that had made a promise.
void RaftCore::BeginTakeover() {
  election_.BeginTakeover();
  if (!options_.lease) election_.SetLeasedUntil(step_.now);
}

// Upstream's leader never reaches a converted node, so an election timeout would only prolong the outage.
void RaftCore::CampaignForTakeover() {
  if (election_.is_taking_over() && !election_.abstains()) CampaignInTurn(membership_.current().Voters());
}

// The candidates campaign in the order of their ids, one slot apart, so that they do not split the vote.
void RaftCore::CampaignInTurn(const NodeSet& candidates) {
  const auto rank = std::ranges::lower_bound(candidates, options_.id) - candidates.begin();
  const Duration slot = CampaignSlotOf(options_);
  const auto last_rank = std::ssize(candidates);
  election_.SuspectLeader(step_.now, slot / 4 + slot * (disk_.health() == DiskLevel::kOk ? rank : last_rank + rank));
  CHECK(!election_.IsSticky(election_.campaign_at()));
}

// Retries a pre-vote early after a disconnect of the leader, because a voter may have refused before it noticed that
// disconnect.
void RaftCore::RetryPreVoteSoon() {
  CHECK(std::holds_alternative<PreCandidate>(role_));
  if (!election_.ShouldRetryFast(step_.now)) return;
  const Duration round = CampaignSlotOf(options_) * std::ssize(membership_.current().Voters());
  election_.CampaignAt(std::min(election_.campaign_at(), step_.now + round));
}

}  // namespace metasrv
