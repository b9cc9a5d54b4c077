#include "sim/checkers/invariants/election_dry_run.h"

#include <algorithm>
#include <optional>
#include <string>

#include "consensus/core.h"
#include "sim/model/fault_model.h"

namespace metasrv::sim {
namespace {

constexpr NodeId kUnknownCandidate(999'999);
constexpr NodeId kOtherUnknownNode(999'998);
constexpr Duration kLongSilence = Duration::Seconds(3600);

bool Grants(RaftCore& voter, VoteRequest request, Instant now, NodeId from = kUnknownCandidate) {
  request.recorded = voter.incarnation();
  const Output output = voter.Step(now, Received{.from = from, .message = request});
  return std::ranges::any_of(output.messages, [](const Outgoing& outgoing) {
    const auto* response = std::get_if<VoteResponse>(&outgoing.message);
    return response != nullptr && response->granted;
  });
}

Term NextTerm(const RaftCore& node) { return Term(node.hard_state().term.value() + 1); }

// Returns the vote request of a candidate whose term and log are newer than those of `voter`.
VoteRequest RequestWithNewerLog(const RaftCore& voter) {
  const Term later = NextTerm(voter);
  return {.term = Term(later.value() + 1), .last = LogId{later, kUnknownCandidate, voter.commit_end()}};
}

bool VotesForUnknownCandidate(RaftCore& voter, Instant now) {
  VoteRequest request = RequestWithNewerLog(voter);
  request.pre_vote = true;
  if (!Grants(voter, request, now)) return false;
  request.pre_vote = false;
  return Grants(voter, request, now);
}

// Requires: `voter` has voted in its term.
bool VotesTwice(RaftCore& voter, Instant now) {
  VoteRequest request = RequestWithNewerLog(voter);
  request.term = voter.hard_state().term;
  request.transfer = true;
  return Grants(voter, request, now, kOtherUnknownNode);
}

bool VotesForOlderLog(RaftCore& voter, Instant now) {
  const std::optional<LogId> own = voter.log().last();
  if (!own) return false;
  std::optional<LogId> shorter;
  if (own->index > LogIndex(0)) shorter = LogId{own->term, own->leader, own->index.Prev()};
  if (Grants(voter, {.term = NextTerm(voter), .last = shorter}, now)) return true;
  if (own->term == Term(0)) return false;
  const LogId longer = {Term(own->term.value() - 1), kUnknownCandidate, own->index.Next()};
  return Grants(voter, {.term = NextTerm(voter), .last = longer}, now);
}

bool VotesRightAfterHeartbeat(RaftCore& voter, Instant now) {
  const AppendRequest heartbeat = {
      .term = NextTerm(voter), .prev = voter.log().last(), .entries = {}, .commit_end = voter.commit_end(), .round = 1};
  const bool answers = !voter.Step(now, Received{.from = kOtherUnknownNode, .message = heartbeat}).messages.empty();
  return answers && Grants(voter, RequestWithNewerLog(voter), now);
}

// Describes a forbidden vote that `voter` grants, or returns an empty string. Requires: `voter` has voted in its term,
// and has no live leader.
std::string_view FindWrongVote(RaftCore& voter, Instant now) {
  if (VotesTwice(voter, now)) return "a second time in one term";
  if (VotesForOlderLog(voter, now)) return "for a candidate whose log is older than its own";
  if (VotesRightAfterHeartbeat(voter, now)) return "right after it has answered a leader";
  return {};
}

bool Campaigns(RaftCore follower, Instant now) {
  // A starting node abstains from campaigning. That is lifted here, because the check of the start catches an
  // abstention that never ends.
  static_cast<void>(follower.Step(now, Abstain{false}));
  static_cast<void>(follower.Step(now, Tick{}));
  return !std::holds_alternative<Follower>(follower.role());
}

bool CanLead(const RaftCore& node) {
  return !node.installing() && !node.quarantined() && node.disk() != DiskLevel::kStalled &&
         node.space() != SpaceLevel::kCritical;
}

bool MayBeNeededAsVoter(const RaftCore& node) {
  const NodeId id = node.options().id;
  const auto has_vote = [&](const Membership& membership) {
    return membership.IsVoter(id) && MatchesRecord(RecordOf(membership, id), node.incarnation());
  };
  const MembershipHistory& known = node.membership();
  return known.current().IsVoter(id) ? has_vote(known.current()) : known.AnyInEffectFrom(node.commit_end(), has_vote);
}

}  // namespace

ElectionDryRun DryRunElection(const RaftCore& follower, Instant now) {
  const Instant later = now + kLongSilence;
  RaftCore voter = follower;
  ElectionDryRun dry_run = {.campaigns = Campaigns(follower, later), .votes = VotesForUnknownCandidate(voter, later)};
  if (dry_run.votes) dry_run.wrong_vote = FindWrongVote(voter, later);
  return dry_run;
}

void CheckElectionDryRun(const RaftCore& follower, ElectionDryRun dry_run, Verdict& verdict) {
  const auto report = [&](const char* what) {
    verdict.Broken(kReadyForElections,
                   Name(follower.options().id) + what + " under " + ToString(follower.membership().current()));
  };
  if (!dry_run.wrong_vote.empty()) {
    return verdict.Broken(kGuardsItsVote,
                          Name(follower.options().id) + " would vote " + std::string(dry_run.wrong_vote));
  }
  if (!dry_run.votes) return report(" would give no vote to a new member");
  if (dry_run.campaigns == (CanLead(follower) && MayBeNeededAsVoter(follower))) return;
  report(dry_run.campaigns ? " would campaign" : " would never campaign");
}

}  // namespace metasrv::sim
