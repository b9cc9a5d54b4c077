#pragma once

#include <string_view>

#include "common/time.h"
#include "consensus/raft.h"
#include "sim/checkers/verdict.h"

namespace metasrv::sim {

inline constexpr Property kReadyForElections = {
    "followers are ready for an election",
    "Without a leader, a node votes for a candidate with a newer log, whatever its own membership says. It campaigns "
    "if it is a voter, or was one before a change that is not committed.",
    "Ongaro's thesis, §4.1, §4.2.2"};

inline constexpr Property kGuardsItsVote = {
    "followers guard their vote",
    "Whatever else a node is busy with, it gives no vote right after it has answered a leader, none to a log that is "
    "older than its own, and one per term.",
    "Ongaro's thesis, §3.4, §3.6.1, §4.2.3"};

// What a follower would do if it never heard its leader again. Few runs come to depend on that in the middle of a
// change of members. Consensus is a value, so every run can ask a copy.
struct Rehearsal {
  bool campaigns = false;
  bool votes = false;             // for a candidate that it does not know, whose log is newer
  std::string_view wrong_vote{};  // a vote that it gives and must not, in words; empty: there is none
};

// `now`: by the clock of the follower.
[[nodiscard]] Rehearsal Rehearse(const RaftCore& follower, Instant now);
void JudgeRehearsal(const RaftCore& follower, Rehearsal rehearsal, Verdict& verdict);

}  // namespace metasrv::sim
