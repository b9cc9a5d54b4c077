#pragma once

#include "sim/base/verdict.h"
#include "sim/checkers/invariants/commit_history.h"
#include "sim/checkers/truth/disk_ledger.h"

namespace metasrv::sim {

inline constexpr Property kCommittedImmutable = {
    "committed entries stay",
    "A log that holds an entry committed in the node's term or before never loses it but by purging.",
    "Ongaro's thesis, figure 3.2, leader append-only and state machine safety"};

// Checks a write of `node` that truncates or resets its log, which holds `before` and then `after`.
void CheckTruncation(NodeId node, const LogOutline& before, const LogOutline& after, const CommitHistory& committed,
                     Verdict& verdict);

}  // namespace metasrv::sim
