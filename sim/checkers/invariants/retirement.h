#pragma once

#include <optional>

#include "sim/checkers/invariants/node_view.h"
#include "sim/checkers/verdict.h"

namespace metasrv::sim {

inline constexpr Property kRetirement = {
    "removed leaders retire, and only then",
    "A leader retires when it has committed a membership in which it has no vote, and not before.",
    "Ongaro's thesis, §4.2.2"};

// Judges a node that leads, or that has just retired because it takes itself for removed. `membership_id`: the entry
// with its membership.
void JudgeRetirement(const NodeView& view, const std::optional<LogId>& membership_id, Verdict& verdict);

}  // namespace metasrv::sim
