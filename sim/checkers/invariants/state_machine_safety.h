#pragma once

#include "sim/base/verdict.h"
#include "sim/checkers/truth/history.h"

namespace metasrv::sim {

inline constexpr Property kStateMachineSafety = {
    "state machine safety",
    "All nodes apply the same entry at the same index, with the same answer and the same changes.",
    "Ongaro's thesis, figure 3.2"};

inline constexpr Property kSameState = {"same state at the same index",
                                        "Two nodes that have applied the same number of entries hold the same rows.",
                                        "kv-semantics.md §13, I7"};

// Checks the state of `node`, which ends with the entry `last` and has the checksum `row_sum`, against the shared
// history. It first advances the history to `last`.
void CheckState(NodeId node, LogId last, std::uint64_t row_sum, History& history, Verdict& verdict);
// Checks the reply and the changes of an entry that `node` has applied. Requires: CheckState has seen that entry.
void CheckApplied(NodeId node, const sm::Applied& applied, const History& history, Verdict& verdict);

}  // namespace metasrv::sim
