// Early elections after a leader's process has exited, and after a takeover from upstream. Either changes only when a
// follower asks and when it stops refusing: pre-vote and quorum still decide, so a leader that a quorum hears stays in
// office (thesis §9.6).
#include <algorithm>

#include "common/check.h"
#include "consensus/core.h"

namespace metasrv {
namespace {

// Long enough for an election on a local network: 20 ms with the default heartbeat interval.
Duration SlotOf(const RaftOptions& options) { return options.heartbeat_interval / 25; }

}  // namespace

void RaftCore::Handle(const Disconnected& disconnected) {
  const auto* follower = std::get_if<Follower>(&role_);
  if (follower == nullptr || follower->leader != disconnected.node) return;
  CampaignInTurn(Without(membership_.current().Voters(), disconnected.node));
}

// A converted disk has promised nothing to a leader of this program. With leases the node still keeps the stickiness
// of a start, because the operator may have put upstream's files back in the place of a disk that had made a promise.
void RaftCore::BeginTakeover() {
  election_.BeginTakeover();
  election_.SetLeased(options_.lease);
}

// Upstream's leader never reaches a converted node, so an election timeout would only prolong the outage.
void RaftCore::CampaignForTakeover() {
  if (election_.is_taking_over() && !election_.abstains()) CampaignInTurn(membership_.current().Voters());
}

// The candidates campaign in the order of their ids, one slot apart, so that they do not split the vote.
void RaftCore::CampaignInTurn(const NodeSet& candidates) {
  const auto rank = std::ranges::lower_bound(candidates, options_.id) - candidates.begin();
  const Duration slot = SlotOf(options_);
  const auto last_rank = std::ssize(candidates);
  election_.SuspectLeader(step_.now, slot / 4 + slot * (disk_.health() == DiskLevel::kOk ? rank : last_rank + rank));
  CHECK(!election_.IsLoyal(election_.campaign_at()));
}

// A voter may have refused because it had not seen the disconnect yet.
void RaftCore::RetryPreVoteSoon() {
  CHECK(std::holds_alternative<PreCandidate>(role_));
  if (!election_.IsHurried(step_.now)) return;
  const Duration round = SlotOf(options_) * std::ssize(membership_.current().Voters());
  election_.CampaignAt(std::min(election_.campaign_at(), step_.now + round));
}

}  // namespace metasrv
