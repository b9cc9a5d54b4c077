#pragma once

#include <vector>

#include "node/exit.h"
#include "sim/base/verdict.h"
#include "sim/model/fault_model.h"

namespace metasrv::sim {

inline constexpr Property kFullDiskStopsNoNode = {"a full disk ends no node",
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

// What the simulator knows about a process when it exits. CheckExit compares the reported reason with these facts.
struct ExitFacts {
  Directory directory;
  std::vector<Membership> memberships;  // The committed and pending memberships of the main history.
  bool has_disk_error = false;
  bool has_no_space = false;     // A file system call has failed with ENOSPC or EDQUOT.
  bool has_client_data = false;  // A client's write has changed a record in the directory's history.
  // By its own log, the node is a voter of a non-joint membership with at least three voters.
  bool is_voter_of_three_or_more = false;
};

// Checks that `facts` justify the reason for which a process has exited.
void CheckExit(const node::Exit& exit, const ExitFacts& facts, Verdict& verdict);

}  // namespace metasrv::sim
