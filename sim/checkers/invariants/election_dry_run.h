#pragma once

#include <string_view>

#include "common/time.h"
#include "consensus/raft.h"
#include "sim/base/verdict.h"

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

// What a follower would do if its leader stayed silent from now on. Few runs really lose their leader in the middle of
// a membership change. But RaftCore is a copyable value, so every run can try the election on a copy.
struct ElectionDryRun {
  bool campaigns = false;
  bool votes = false;             // The follower would vote for an unknown candidate with a newer log.
  std::string_view wrong_vote{};  // Describes a forbidden vote that it would grant; empty if none.
};

// Runs elections on copies of `follower`. `now` is by the follower's clock.
[[nodiscard]] ElectionDryRun DryRunElection(const RaftCore& follower, Instant now);
// Checks that `follower` would vote correctly, and would campaign exactly if it can lead and may be needed as a voter.
void CheckElectionDryRun(const RaftCore& follower, ElectionDryRun dry_run, Verdict& verdict);

}  // namespace metasrv::sim
