#pragma once

#include <string>
#include <vector>

#include "common/prng.h"
#include "sim/base/verdict.h"

namespace metasrv::sim {

inline constexpr Property kCorruptBackupsAreDetected = {
    "a damaged backup is noticed",
    "An import refuses a malformed backup, and `verify` finds a contradiction in one; both name the cause.",
    "export-format.md §11"};

// Corrupts copies of the valid backup `lines` in random ways, and checks that import or `verify` names each error.
void CheckCorruptionIsDetected(std::vector<std::string> lines, Prng& prng, Verdict& verdict);

}  // namespace metasrv::sim
