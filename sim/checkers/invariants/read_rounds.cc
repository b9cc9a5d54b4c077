#include "sim/checkers/invariants/read_rounds.h"

#include <algorithm>
#include <ranges>
#include <string>

#include "consensus/quorum.h"
#include "sim/checkers/invariants/node_view.h"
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
    std::uint64_t& answered = leadership.answered[from][Incarnation(message.incarnation())];
    answered = std::max(answered, message.append_response().round());
  }
}

std::uint64_t ReadRounds::MomentBefore(NodeId leader, Instant time) {
  for (const auto& [number, round] : std::views::reverse(leaders_[leader].begun)) {
    if (round.time < time) return round.moment;
  }
  return 0;
}

void ReadRounds::OnServed(NodeId machine, NodeId leader, std::uint64_t asked, const Membership& membership) {
  const Leadership& leadership = leaders_[machine];
  const auto has_confirmed = [&](NodeId id) {
    const auto answered = leadership.answered.find(id);
    if (id == leader || answered == leadership.answered.end()) return id == leader;
    return std::ranges::any_of(answered->second, [&](const auto& answer) {
      const auto& [disk, round] = answer;
      const auto begun = leadership.begun.find(round);
      return MatchesRecord(RecordOf(membership, id), disk) && begun != leadership.begun.end() &&
             begun->second.moment > asked;
    });
  };
  if (HasQuorum(membership, has_confirmed)) return;
  verdict_.Broken(kReadsWaitForTheirRound, Name(leader) + " serves a read in term " +
                                               std::to_string(leadership.term.value()) +
                                               " that no majority has confirmed in time");
}

}  // namespace metasrv::sim
