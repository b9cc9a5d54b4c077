#include "sim/checkers/invariants/leader_stickiness.h"

#include <algorithm>
#include <string>
#include <tuple>

namespace metasrv::sim {

void LeaderStickiness::OnSend(Route route, const pb::PeerMessage& message, Instant now) {
  if (message.has_append_request()) {
    const pb::RaftAppendRequest& request = message.append_request();
    const Round round{Term(request.term()), request.round(), now, route.from, !request.without_lease()};
    Round& newest_sent = voters_[route.to].newest_sent;
    if (std::tie(round.term, round.number) > std::tie(newest_sent.term, newest_sent.number)) newest_sent = round;
  } else if (message.append_response().round() != 0) {  // Round 0 only notifies a deposed leader of the new term.
    const pb::RaftAppendResponse& answer = message.append_response();
    Voter& voter = voters_[route.from];
    if (voter.newest_sent.term != Term(answer.term()) || voter.newest_sent.number != answer.round()) return;
    voter.answered = voter.newest_sent;
    voter.promise = voter.answered->has_lease ? Duration::Micros(answer.promise_micros()) : Duration();
  } else if (message.has_timeout_now()) {
    successors_.emplace(Term(message.timeout_now().term() + 1), NodeId(message.to()));
  } else if (message.vote_request().transfer()) {
    OnTransferVoteRequest(NodeId(message.from()), Term(message.vote_request().term()));
  }
}

// A vote request that is marked as a leadership transfer releases the voters from leader stickiness. So the candidate
// must really have got a TimeoutNow for this term.
void LeaderStickiness::OnTransferVoteRequest(NodeId candidate, Term term) {
  last_transfer_term_ = std::max(last_transfer_term_, term);
  if (successors_.contains({term, candidate})) return;
  verdict_.Broken(kLeaderStickiness, Name(candidate) + " campaigns for term " + std::to_string(term.value()) +
                                         " as a successor, but no leader has handed over to it");
}

void LeaderStickiness::OnVote(NodeId voter, Term term, Instant now, Duration timeout) {
  Voter& state = voters_[voter];
  const std::optional<Round>& answered = state.answered;
  if (!answered || answered->term < last_transfer_term_) return;
  // The leader that closed its connection may be a newer one, which the voter already follows but has not answered yet.
  const bool is_disconnected =
      std::max(state.disconnects[answered->leader], state.disconnects[state.newest_sent.leader]) >= answered->sent;
  // The voter's clock may be fast by a tenth.
  if (now - answered->sent >= (is_disconnected ? state.promise : timeout) * 9 / 10) return;
  verdict_.Broken(kLeaderStickiness, Name(voter) + " votes in term " + std::to_string(term.value()) +
                                         ", but has answered what the leader of term " +
                                         std::to_string(answered->term.value()) + " sent " +
                                         std::to_string((now - answered->sent).millis()) + " ms ago");
}

}  // namespace metasrv::sim
