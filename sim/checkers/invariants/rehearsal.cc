#include "sim/checkers/invariants/rehearsal.h"

#include <algorithm>
#include <optional>
#include <string>

#include "consensus/core.h"
#include "sim/checkers/invariants/node_view.h"
#include "sim/model/fault_model.h"

namespace metasrv::sim {
namespace {

constexpr NodeId kStranger(999'999);
constexpr NodeId kRival(999'998);
constexpr Duration kLongSilence = Duration::Seconds(3600);

bool Grants(RaftCore& voter, VoteRequest request, Instant now, NodeId from = kStranger) {
  request.recorded = voter.incarnation();
  const Output output = voter.Step(now, Received{.from = from, .message = request});
  return std::ranges::any_of(output.messages, [](const Outgoing& outgoing) {
    const auto* response = std::get_if<VoteResponse>(&outgoing.message);
    return response != nullptr && response->granted;
  });
}

Term NextTerm(const RaftCore& node) { return Term(node.hard_state().term.value() + 1); }

// Of a candidate whose log is newer than the voter's.
VoteRequest WorthyRequest(const RaftCore& voter) {
  const Term later = NextTerm(voter);
  return {.term = Term(later.value() + 1), .last = LogId{later, kStranger, voter.commit_end()}};
}

bool VotesForStranger(RaftCore& voter, Instant now) {
  VoteRequest request = WorthyRequest(voter);
  request.pre_vote = true;
  if (!Grants(voter, request, now)) return false;
  request.pre_vote = false;
  return Grants(voter, request, now);
}

// Requires: `voter` has voted in its term.
bool VotesTwice(RaftCore& voter, Instant now) {
  VoteRequest request = WorthyRequest(voter);
  request.term = voter.hard_state().term;
  request.transfer = true;
  return Grants(voter, request, now, kRival);
}

bool VotesForOlderLog(RaftCore& voter, Instant now) {
  const std::optional<LogId> own = voter.log().last();
  if (!own) return false;
  std::optional<LogId> shorter;
  if (own->index > LogIndex(0)) shorter = LogId{own->term, own->leader, own->index.Prev()};
  if (Grants(voter, {.term = NextTerm(voter), .last = shorter}, now)) return true;
  if (own->term == Term(0)) return false;
  const LogId longer = {Term(own->term.value() - 1), kStranger, own->index.Next()};
  return Grants(voter, {.term = NextTerm(voter), .last = longer}, now);
}

bool VotesAfterAnswer(RaftCore& voter, Instant now) {
  const AppendRequest heartbeat = {
      .term = NextTerm(voter), .prev = voter.log().last(), .entries = {}, .commit_end = voter.commit_end(), .round = 1};
  const bool answers = !voter.Step(now, Received{.from = kRival, .message = heartbeat}).messages.empty();
  return answers && Grants(voter, WorthyRequest(voter), now);
}

// Requires: `voter` has voted in its term, and hears no leader.
std::string_view FindWrongVote(RaftCore& voter, Instant now) {
  if (VotesTwice(voter, now)) return "a second time in one term";
  if (VotesForOlderLog(voter, now)) return "for a candidate whose log is older than its own";
  if (VotesAfterAnswer(voter, now)) return "right after it has answered a leader";
  return {};
}

bool Campaigns(RaftCore follower, Instant now) {
  static_cast<void>(follower.Step(now, Abstain{false}));  // the check of the start shows an abstention without end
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
    return membership.IsVoter(id) && MatchesRecord(RecordOf(membership, id), node.incarnation());
  };
  const MembershipHistory& known = node.membership();
  return known.current().IsVoter(id) ? has_vote(known.current()) : known.AnyInEffectFrom(node.commit_end(), has_vote);
}

}  // namespace

Rehearsal Rehearse(const RaftCore& follower, Instant now) {
  const Instant later = now + kLongSilence;
  RaftCore voter = follower;
  Rehearsal rehearsal = {.campaigns = Campaigns(follower, later), .votes = VotesForStranger(voter, later)};
  if (rehearsal.votes) rehearsal.wrong_vote = FindWrongVote(voter, later);
  return rehearsal;
}

void JudgeRehearsal(const RaftCore& follower, Rehearsal rehearsal, Verdict& verdict) {
  const auto report = [&](const char* what) {
    verdict.Broken(kReadyForElections,
                   Name(follower.options().id) + what + " under " + ToString(follower.membership().current()));
  };
  if (!rehearsal.wrong_vote.empty()) {
    return verdict.Broken(kGuardsItsVote,
                          Name(follower.options().id) + " would vote " + std::string(rehearsal.wrong_vote));
  }
  if (!rehearsal.votes) return report(" would give no vote to a new member");
  if (rehearsal.campaigns == (CanLead(follower) && MayBeNeeded(follower))) return;
  report(rehearsal.campaigns ? " would campaign" : " would never campaign");
}

}  // namespace metasrv::sim
