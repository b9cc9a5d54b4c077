#pragma once

#include <vector>

#include "node/exit.h"
#include "sim/checkers/verdict.h"
#include "sim/model/fault_model.h"

namespace metasrv::sim {

inline constexpr Property kFullDiskEndsNobody = {"a full disk ends no node",
                                                 "A node gives its log no entry for which there is no room.",
                                                 "docs/internals/storage.md, K12"};

inline constexpr Property kStopsHaveCause = {
    "a healthy log ends no node", "A node blames its log or its state only when the disk has reported an error.",
    "docs/internals/storage.md, K7"};

inline constexpr Property kVoterIsNotRejected = {
    "a voter is not told to go",
    "A node whose directory holds its vote in every possible membership does not exit with the advice to give that "
    "directory up.",
    "docs/decisions/0035"};

inline constexpr Property kDiscardLosesNothing = {
    "a discarded cluster has no data", "A node empties its own directory only if no write has changed a record.",
    "docs/decisions/0035"};

inline constexpr Property kQuorumStays = {
    "a working quorum stays",
    "A node gives up no intact log that holds a vote, except in a pair. A cluster with an untouched majority needs no "
    "restore.",
    "docs/decisions/0045"};

// What is true of a process when it exits.
struct ExitFacts {
  Directory directory;
  std::vector<Membership> memberships;  // of the main history
  bool has_disk_error = false;
  bool has_no_space = false;      // a call has failed with ENOSPC or EDQUOT
  bool has_client_data = false;   // a write has changed a record in the history of the directory
  bool votes_beside_two = false;  // or more voters, by its own log
};

// The exit says that the cluster has no place for the directory.
[[nodiscard]] bool RejectsDirectory(ExitReason reason);

void CheckExit(const node::Exit& exit, const ExitFacts& facts, Verdict& verdict);

}  // namespace metasrv::sim
