#pragma once

#include <string>

#include "node/client_api.h"
#include "sim/base/verdict.h"
#include "sim/checkers/invariants/log_matching.h"
#include "sim/checkers/truth/history.h"

namespace metasrv::sim {

inline constexpr Property kExportAgrees = {
    "an export agrees with itself",
    "State and log of an export are those of one moment: the state is the history's, and the log goes on from what it "
    "leaves out to at least the end of the state.",
    "export-format.md §10.2"};

inline constexpr Property kConfirmedExportIsFresh = {
    "a confirmed export is fresh",
    "The state of an export that its node calls confirmed has every write that was acknowledged before the call.",
    "grpc-api.md §8.4"};

// For an export that `who` calls confirmed. `acknowledged_end`: the entries that clients knew of before the call.
void CheckExportCovers(const std::string& who, const node::ExportSource& source, LogIndex acknowledged_end,
                       Verdict& verdict);

// Reads `source` to its end. `who`: its node, for people.
void CheckExport(const std::string& who, const node::ExportSource& source, const History& history,
                 const LogMatching& stored, Verdict& verdict);

}  // namespace metasrv::sim
