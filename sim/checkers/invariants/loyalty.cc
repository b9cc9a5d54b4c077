#include "sim/checkers/invariants/loyalty.h"

#include <algorithm>
#include <string>
#include <tuple>

#include "sim/checkers/invariants/node_view.h"

namespace metasrv::sim {

void Loyalty::OnSend(Route route, const pb::PeerMessage& message, Instant now) {
  if (message.has_append_request()) {
    const Round round{Term(message.append_request().term()), message.append_request().round(), now, route.from};
    Round& asked = voters_[route.to].asked;
    if (std::tie(round.term, round.number) > std::tie(asked.term, asked.number)) asked = round;
  } else if (message.append_response().round() != 0) {  // round 0 only tells a deposed leader of the new term
    const pb::RaftAppendResponse& answer = message.append_response();
    Voter& voter = voters_[route.from];
    if (voter.asked.term == Term(answer.term()) && voter.asked.number == answer.round()) voter.answered = voter.asked;
  } else if (message.has_timeout_now()) {
    successors_.emplace(Term(message.timeout_now().term() + 1), NodeId(message.to()));
  } else if (message.vote_request().transfer()) {
    OnClaim(NodeId(message.from()), Term(message.vote_request().term()));
  }
}

// A candidate frees the voters of their promise by saying that the leader has handed over.
void Loyalty::OnClaim(NodeId candidate, Term term) {
  handed_over_ = std::max(handed_over_, term);
  if (successors_.contains({term, candidate})) return;
  verdict_.Broken(kLoyalty, Name(candidate) + " campaigns for term " + std::to_string(term.value()) +
                                " as a successor, but no leader has handed over to it");
}

void Loyalty::OnVote(NodeId voter, Term term, Instant now, Duration span) {
  const std::optional<Round>& answered = voters_[voter].answered;
  if (!answered || answered->term < handed_over_ || now - answered->sent >= span) return;
  // The voter may follow a later leader already, and not have answered it yet.
  for (const NodeId leader : {answered->leader, voters_[voter].asked.leader}) {
    if (voters_[voter].disconnects[leader] >= answered->sent) return;
  }
  verdict_.Broken(kLoyalty, Name(voter) + " votes in term " + std::to_string(term.value()) +
                                ", but has answered what the leader of term " + std::to_string(answered->term.value()) +
                                " sent " + std::to_string((now - answered->sent).millis()) + " ms ago");
}

}  // namespace metasrv::sim
