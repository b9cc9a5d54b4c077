// Elections: thesis §3.4 (votes), §3.6.1 (up-to-date rule), §4.2.3 (stickiness), §9.6 (pre-vote).
#include <algorithm>

#include "common/check.h"
#include "consensus/core.h"

namespace metasrv {

void RaftCore::StartPreVote() {
  CHECK(MayCampaign());
  LeaveRole();
  role_ = PreCandidate{};
  ResetElectionTimer();
  RetryPreVoteSoon();
  auto& votes = std::get<PreCandidate>(role_).votes;
  votes.Record(options_.id, true);
  if (votes.Won(membership_.current())) {
    StartElection(false);
    return;
  }
  const VoteRequest request{
      .term = Term(hard_state_.term.value() + 1), .pre_vote = true, .last = log_.last(), .transfer = false};
  for (NodeId voter : membership_.current().Voters()) {
    if (voter != options_.id) SendNow(voter, request);
  }
}

void RaftCore::StartElection(bool transfer) {
  CHECK(MayCampaign());
  SetHardState({.term = Term(hard_state_.term.value() + 1), .voted_for = options_.id, .leader_established = false});
  Trace(TraceKind::kTermChanged, hard_state_.term.value());
  Trace(TraceKind::kRoleChanged, hard_state_.term.value(), static_cast<std::uint64_t>(RoleName::kCandidate));
  role_ = Candidate{.votes = {}, .own_vote = durability_.next()};
  ResetElectionTimer(election_.backoff());
  RequestVotes(transfer);
}

// The target of a leadership transfer repeats its unanswered requests several times within an election timeout.
// Followers seldom talk to each other, so the first message between two of them is the likeliest to be lost. The
// election would then time out, and any voter could win the next one.
void RaftCore::RequestVotes(bool transfer) {
  constexpr std::int64_t kRequestsPerTimeout = 10;
  auto& candidate = std::get<Candidate>(role_);
  const bool is_repeat = candidate.repeat_at.has_value();
  if (transfer) candidate.repeat_at = step_.now + options_.election_timeout_min / kRequestsPerTimeout;
  // The first requests leave only when the candidate's own vote is durable.
  if (is_repeat && !durability_.IsDurable(candidate.own_vote)) return;
  const VoteRequest request{.term = hard_state_.term, .pre_vote = false, .last = log_.last(), .transfer = transfer};
  for (NodeId voter : membership_.current().Voters()) {
    if (voter != options_.id && !candidate.votes.HasAnswered(voter)) SendDurable(voter, request);
  }
}

// A candidate's own vote is a vote like any other: it counts only once it cannot be forgotten.
void RaftCore::CountOwnVote() {
  auto* candidate = std::get_if<Candidate>(&role_);
  if (candidate == nullptr || !durability_.IsDurable(candidate->own_vote)) return;
  candidate->votes.Record(options_.id, true);
  if (candidate->votes.Won(membership_.current())) BecomeLeader();
}

bool RaftCore::LeaderIsFresh() const { return std::holds_alternative<Leader>(role_) || election_.IsSticky(step_.now); }

// Whether a leader may count on an answer that this node gave in an earlier life, or gave before its clock went wrong.
// Before it answers anybody, a node has made a term durable; and who is the only voter answers to nobody.
bool RaftCore::MayOweLoyalty() const { return hard_state_.term > Term(0) && !IsOnlyVoter(); }

bool RaftCore::IsUpToDate(const std::optional<LogId>& last) const {
  const std::optional<LogId> own = log_.last();
  if (!own) return true;
  if (!last) return false;
  return *last >= *own;
}

// Every committed entry is in the log of an indispensable candidate. What a disk that does not count holds beyond that
// binds nobody.
bool RaftCore::IsUpToDate(const VoteRequest& request) const {
  return IsUpToDate(request.last) || (request.indispensable && !Counts(request.recorded, disk_.name()));
}

void RaftCore::OnMessage(NodeId from, const VoteRequest& request) {
  if (request.pre_vote) {
    const bool granted = request.term > hard_state_.term && !LeaderIsFresh() && IsUpToDate(request) && MayVote(request);
    if (!granted && election_.HasJustStarted(step_.now)) {
      Trace(TraceKind::kVoteRefusedAfterStart, request.term.value(), from.value());
    }
    SendDurable(from,
                VoteResponse{.term = granted ? request.term : hard_state_.term, .pre_vote = true, .granted = granted});
    // The sender may have completed a converted majority, which only a node with a newer log can lead.
    if (!IsUpToDate(request)) CampaignForTakeover();
    return;
  }
  CHECK_LE(request.term, hard_state_.term);
  // Also in a term that this node was told of while it still owes loyalty to the leader of an earlier one.
  const bool loyal = LeaderIsFresh() && !request.transfer;
  const bool free = hard_state_.voted_for ? *hard_state_.voted_for == from : !loyal;
  const bool granted = request.term == hard_state_.term && free && IsUpToDate(request) && MayVote(request);
  const VoteResponse response{.term = hard_state_.term, .pre_vote = false, .granted = granted};
  if (!granted) {
    SendDurable(from, response);
    return;
  }
  if (!hard_state_.voted_for) {
    SetHardState({.term = hard_state_.term, .voted_for = from, .leader_established = false});
    Trace(TraceKind::kVoteGranted, hard_state_.term.value(), from.value());
    // A repeated request resets no timer, or a candidate that hears nothing would hold up the next election.
    ResetElectionTimer(election_.backoff());
  }
  SendDurable(from, response);
}

void RaftCore::OnMessage(NodeId from, const VoteResponse& response) {
  if (response.pre_vote) {
    auto* pre = std::get_if<PreCandidate>(&role_);
    // A refusal from a later term has made this node a follower. It can ask again in that term.
    if (pre == nullptr) return CampaignForTakeover();
    if (response.granted && response.term.value() != hard_state_.term.value() + 1) return;  // asked in an earlier term
    pre->votes.Record(from, response.granted);
    if (pre->votes.Won(membership_.current())) StartElection(false);
    return;
  }
  auto* candidate = std::get_if<Candidate>(&role_);
  if (candidate == nullptr || response.term != hard_state_.term) return;
  candidate->votes.Record(from, response.granted);
  if (candidate->votes.Won(membership_.current())) {
    BecomeLeader();
  } else if (candidate->votes.Lost(membership_.current())) {
    BecomeFollower(hard_state_.term, std::nullopt);
  }
}

void RaftCore::BecomeLeader() {
  CHECK(std::holds_alternative<Candidate>(role_));
  CHECK(hard_state_.voted_for == options_.id);
  // A pair that has lost a directory commits nothing before that has a snapshot with these entries.
  SetCommitEnd(std::min(imported_end_, log_.end()));
  Leader leader(options_.id, Lease(options_.lease ? options_.LeaseSpan(options_.Promise()) : Duration()));
  leader.term_start = log_.end();
  leader.since = step_.now;
  leader.heartbeat_at = step_.now + options_.heartbeat_interval;
  leader.quorum_check_at = step_.now + options_.election_timeout_min * election_.backoff();
  (void)leader.tracker.Follow(membership_.current(), log_.end(), step_.now, step_.now);
  role_ = std::move(leader);
  static_cast<void>(disk_.NoteRecorded(disk_.name()));
  SetHardState({.term = hard_state_.term, .voted_for = options_.id, .leader_established = true});
  Trace(TraceKind::kRoleChanged, hard_state_.term.value(), static_cast<std::uint64_t>(RoleName::kLeader));
  Trace(TraceKind::kLeaderKnown, hard_state_.term.value(), options_.id.value());
  // Entries of earlier terms commit only under an entry of this one (thesis §3.6.2).
  AppendToLog(Entry::Blank({hard_state_.term, options_.id, log_.end()}));
}

}  // namespace metasrv
