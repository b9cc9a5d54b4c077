#pragma once

#include <optional>

#include "sim/base/verdict.h"
#include "sim/checkers/invariants/node_view.h"

namespace metasrv::sim {

inline constexpr Property kRetirement = {
    "removed leaders retire, and only then",
    "A leader retires when it has committed a membership in which it has no vote, and not before.",
    "Ongaro's thesis, §4.2.2"};

// Checks that a leader steps down as removed exactly when it has committed a membership in which it has no vote. `view`
// shows a leader, or a node that has just stepped down for that reason. `membership_id` is the entry that holds its
// membership.
void CheckRetirement(const NodeView& view, const std::optional<LogId>& membership_id, Verdict& verdict);

}  // namespace metasrv::sim
