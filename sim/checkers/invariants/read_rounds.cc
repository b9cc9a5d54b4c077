#include "sim/checkers/invariants/read_rounds.h"

#include <algorithm>
#include <string>

#include "sim/model/fault_model.h"

namespace metasrv::sim {
namespace {

// Older rounds are forgotten, because no follower answers that many rounds late.
constexpr std::size_t kRoundsKept = 1000;

}  // namespace

void ReadRounds::OnSend(Route route, const pb::PeerMessage& message, Instant time) {
  ++now_;
  const NodeId from(message.from());
  if (message.has_append_request()) {
    Leadership& leadership = leaders_[route.from];
    const Term term(message.append_request().term());
    if (leadership.term != term) leadership = {.term = term, .begun = {}, .answered = {}};
    leadership.begun.emplace(message.append_request().round(), Round{now_, time});
    if (leadership.begun.size() > kRoundsKept) leadership.begun.erase(leadership.begun.begin());
  } else if (message.has_append_response()) {
    Leadership& leadership = leaders_[route.to];
    if (leadership.term != Term(message.append_response().term())) return;
    const pb::RaftAppendResponse& response = message.append_response();
    const auto round = leadership.begun.find(response.round());
    if (round == leadership.begun.end()) return;
    Answers& answers = leadership.answered[from][Incarnation(message.incarnation())];
    answers.newest_moment = std::max(answers.newest_moment, round->second.moment);
    answers.promised_until =
        std::max(answers.promised_until, round->second.time + Duration::Micros(response.promise_micros()));
  }
}

void ReadRounds::RequireQuorum(NodeId machine, NodeId leader, const Membership& membership, const auto& confirms) {
  const Leadership& leadership = leaders_[machine];
  const auto has_confirmed = [&](NodeId id) {
    const auto answered = leadership.answered.find(id);
    if (id == leader || answered == leadership.answered.end()) return id == leader;
    return std::ranges::any_of(answered->second, [&](const auto& of_disk) {
      const auto& [disk, answers] = of_disk;
      return MatchesRecord(RecordOf(membership, id), disk) && confirms(answers);
    });
  };
  if (IsQuorum(membership, has_confirmed)) return;
  verdict_.Broken(kReadsWaitForTheirRound, Name(leader) + " serves a read in term " +
                                               std::to_string(leadership.term.value()) +
                                               " that no majority has confirmed in time");
}

void ReadRounds::OnServed(NodeId machine, NodeId leader, std::uint64_t asked, const Membership& membership) {
  RequireQuorum(machine, leader, membership, [&](const Answers& answers) { return answers.newest_moment > asked; });
}

void ReadRounds::OnLeaseRead(NodeId machine, NodeId leader, Instant time, const Membership& membership) {
  RequireQuorum(machine, leader, membership, [&](const Answers& answers) { return time < answers.promised_until; });
}

}  // namespace metasrv::sim
