#pragma once

#include "ctl/offline/sources/options.h"
#include "sim/base/verdict.h"
#include "sim/checkers/tools/tool_machine.h"
#include "sim/checkers/truth/history.h"

namespace metasrv::sim {

inline constexpr Property kPastIsShown = {
    "the past is shown as it was",
    "`history`, `diff` and `get --at` print the changes and the records that the history has at those entries.",
    "history.md"};

// Runs one of `history`, `diff` and `get --at` on `source`, and compares its output with the reference history.
// Requires: both have the states after the entries `first` to `last`.
void CheckTimeline(const History& history, const ctl::SourceOptions& source, LogIndex first, LogIndex last,
                   ToolMachine& machine, Verdict& verdict);

}  // namespace metasrv::sim
