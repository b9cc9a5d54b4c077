#pragma once

#include "sim/base/verdict.h"
#include "sim/checkers/invariants/commit_history.h"
#include "sim/checkers/invariants/node_view.h"

namespace metasrv::sim {

inline constexpr Property kLeaderCompleteness = {
    "leader completeness", "An entry committed in a term is in the log of every leader of a later term.",
    "Ongaro's thesis, figure 3.2"};

// Checks that `leader` has the entries that earlier terms have committed. Later terms do not count, because a slow
// winner may learn of its election after its successor has committed more.
void CheckLeaderCompleteness(const NodeView& leader, const CommitHistory& committed, Verdict& verdict);

}  // namespace metasrv::sim
