#pragma once

#include <string>
#include <vector>

#include "common/prng.h"
#include "sim/checkers/history.h"
#include "sim/checkers/verdict.h"

namespace metasrv::sim {

inline constexpr Property kDamagedBackupsAreNoticed = {
    "a damaged backup is noticed",
    "An import refuses a malformed backup, and `verify` finds a contradiction in one; both name the cause.",
    "export-format.md §11"};
inline constexpr Property kReplayIsHistory = {
    "a replayed backup is the history's state",
    "A backup whose log is applied to its state has the records of the history at the end of that log, in whatever "
    "order its records came.",
    "export-format.md §11"};

// Damages copies of a sound backup in drawn ways, and gives them to import or `verify`.
void CheckDamageIsNoticed(std::vector<std::string> lines, Prng& prng, Verdict& verdict);

// Does nothing unless the history has the last entry of the backup. Requires: no write was repeated under a request
// id, which a backup does not keep.
void CheckReplay(std::vector<std::string> lines, const History& history, Prng& prng, Verdict& verdict);

}  // namespace metasrv::sim
