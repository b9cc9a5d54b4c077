#pragma once

#include "node/lag.h"
#include "sim/base/verdict.h"
#include "sim/checkers/truth/history.h"

namespace metasrv::sim {

inline constexpr Property kLagHasAllWrites = {
    "an early view knows the keys that it lacks",
    "Every key that the entries after an early view write is barred in that view, whichever keys its readers want.",
    "docs/decisions/0049"};

// Checks an early view: a read that `node` serves from the entries before `applied_end`, although later entries are
// committed. `lag` must list every key that those later entries write. Requires: `history` includes `lag.last`.
void CheckLag(NodeId node, LogIndex applied_end, const node::Lag& lag, const History& history, Verdict& verdict);

}  // namespace metasrv::sim
