#include "sim/checkers/invariants/recorded_disks.h"

#include <algorithm>

#include "sim/model/fault_model.h"

namespace metasrv::sim {
namespace {

bool IsInEveryQuorum(NodeId node, const Membership& membership) {
  return std::ranges::all_of(membership.configs,
                             [&](const NodeSet& voters) { return voters.size() <= 2 && Contains(voters, node); });
}

}  // namespace

void RecordedDisks::OnRequest(const pb::PeerMessage& message, const Membership& membership) {
  const NodeId candidate(message.from());
  if (message.incarnation() == 0) unnamed_.insert(candidate);
  if (!message.vote_request().indispensable() || IsInEveryQuorum(candidate, membership)) return;
  verdict_.Broken(kRecordedDisks, Name(candidate) + " asks any disk for its vote under " + ToString(membership));
}

void RecordedDisks::OnVote(const pb::PeerMessage& message) {
  const pb::RaftVoteResponse& vote = message.vote_response();
  if (!vote.granted() || vote.pre_vote()) return;
  if (vote.candidate() == 0 && !unnamed_.contains(NodeId(message.to()))) {
    verdict_.Broken(kRecordedDisks, "a vote is valid for any directory of " + Name(NodeId(message.to())));
  }
  grants_[{Term(vote.term()), NodeId(message.to())}].emplace(NodeId(message.from()),
                                                             Incarnation(message.incarnation()));
}

void RecordedDisks::OnElected(const NodeView& leader) {
  const Membership& membership = *leader.membership;
  if (IsInEveryQuorum(leader.id, membership)) return;
  const auto has_voted = [&](NodeId voter) {
    const auto counts = [&](const Grant& grant) {
      return grant.first == voter && MatchesRecord(RecordOf(membership, voter), grant.second);
    };
    return voter == leader.id || std::ranges::any_of(grants_[{leader.hard_state.term, leader.id}], counts);
  };
  if (IsQuorum(membership, has_voted)) return;
  verdict_.Broken(kRecordedDisks, Name(leader.id) + " leads term " + std::to_string(leader.hard_state.term.value()) +
                                      " with too few votes from the disks of " + ToString(membership));
}

}  // namespace metasrv::sim
