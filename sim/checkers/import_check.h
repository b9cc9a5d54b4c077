#pragma once

#include <string>
#include <vector>

#include "common/prng.h"
#include "sim/checkers/verdict.h"

namespace metasrv::sim {

inline constexpr Property kDamagedBackupsAreNoticed = {
    "a damaged backup is noticed",
    "An import refuses a malformed backup, and `verify` finds a contradiction in one; both name the cause.",
    "export-format.md §11"};

// Damages copies of a sound backup in drawn ways, and gives them to import or `verify`.
void CheckDamageIsNoticed(std::vector<std::string> lines, Prng& prng, Verdict& verdict);

}  // namespace metasrv::sim
