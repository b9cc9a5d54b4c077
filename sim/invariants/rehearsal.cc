#include "sim/invariants/rehearsal.h"

#include <algorithm>
#include <string>

#include "consensus/core.h"
#include "sim/invariants/node_view.h"

namespace metasrv::sim {
namespace {

constexpr NodeId kStranger(999'999);
constexpr Duration kLongSilence = Duration::Seconds(3600);

bool Grants(RaftCore& voter, const VoteRequest& request, Instant now) {
  const Output output = voter.Step(now, Received{.from = kStranger, .message = request});
  return std::ranges::any_of(output.messages, [](const Outgoing& outgoing) {
    const auto* response = std::get_if<VoteResponse>(&outgoing.message);
    return response != nullptr && response->granted;
  });
}

bool VotesForStranger(RaftCore voter, Instant now) {
  const Term later(voter.hard_state().term.value() + 1);
  VoteRequest request{.term = Term(later.value() + 1),
                      .pre_vote = true,
                      .last = LogId{later, kStranger, voter.commit_end()},
                      .recorded = voter.incarnation()};
  if (!Grants(voter, request, now)) return false;
  request.pre_vote = false;
  return Grants(voter, request, now);
}

bool Campaigns(RaftCore follower, Instant now) {
  static_cast<void>(follower.Step(now, Tick{}));
  return !std::holds_alternative<Follower>(follower.role());
}

bool CanLead(const RaftCore& node) {
  return !node.installing() && !node.quarantined() && node.disk() != DiskLevel::kStalled &&
         node.space() != SpaceLevel::kCritical;
}

bool MayBeNeeded(const RaftCore& node) {
  const NodeId id = node.options().id;
  const auto has_vote = [&](const Membership& membership) {
    return membership.IsVoter(id) && Counts(membership.identity.Recorded(id), node.incarnation());
  };
  const MembershipHistory& known = node.membership();
  return known.current().IsVoter(id) ? has_vote(known.current()) : known.AnyInEffectFrom(node.commit_end(), has_vote);
}

}  // namespace

Rehearsal Rehearse(const RaftCore& follower, Instant now) {
  const Instant later = now + kLongSilence;
  return {.campaigns = Campaigns(follower, later), .votes = VotesForStranger(follower, later)};
}

void JudgeRehearsal(const RaftCore& follower, Rehearsal rehearsal, Verdict& verdict) {
  const auto report = [&](const char* what) {
    verdict.Broken(kReadyForElections,
                   Name(follower.options().id) + what + " under " + ToString(follower.membership().current()));
  };
  if (!rehearsal.votes) return report(" would give no vote to a new member");
  if (rehearsal.campaigns == (CanLead(follower) && MayBeNeeded(follower))) return;
  report(rehearsal.campaigns ? " would campaign" : " would never campaign");
}

}  // namespace metasrv::sim
