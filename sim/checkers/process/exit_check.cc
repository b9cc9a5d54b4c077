#include "sim/checkers/process/exit_check.h"

#include <algorithm>

#include "sim/cluster/observer.h"

namespace metasrv::sim {

void CheckExit(const node::Exit& exit, const ExitFacts& facts, Verdict& verdict) {
  const std::string detail = Name(facts.directory.machine) + ": " + exit.text;
  if (exit.reason == ExitReason::kLogFailed) {
    if (exit.error == io::ErrorKind::kNoSpace && !facts.has_no_space) verdict.Broken(kFullDiskStopsNoNode, detail);
    if (!facts.has_disk_error) verdict.Broken(kStopsHaveCause, detail);
  }
  if (exit.reason == ExitReason::kStateFailed && !facts.has_disk_error) verdict.Broken(kStopsHaveCause, detail);
  if (exit.reason == ExitReason::kDiscard && facts.has_client_data) verdict.Broken(kDiscardLosesNothing, detail);
  if (exit.restarts() && exit.reason != ExitReason::kReopen && facts.is_voter_of_three_or_more)
    verdict.Broken(kQuorumStays, detail);
  const auto holds_vote = [&](const Membership& membership) { return HoldsVote(facts.directory, membership); };
  const bool is_voter = !facts.memberships.empty() && std::ranges::all_of(facts.memberships, holds_vote);
  if (is_voter && RejectsDirectory(exit.reason)) verdict.Broken(kVoterIsNotRejected, detail);
}

}  // namespace metasrv::sim
