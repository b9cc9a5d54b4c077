#pragma once

#include <string>
#include <vector>

#include "common/prng.h"
#include "sim/base/verdict.h"

// Checks production's parser and verifier of backup lines against an independent JSON library.
namespace metasrv::sim {

inline constexpr Property kLinesAreStrictJson = {
    "a backup line is strict JSON",
    "The parser refuses invalid JSON and values of a wrong type, and reads every valid spelling of a key.",
    "export-format.md §1, §11"};
inline constexpr Property kVerifyCounts = {"`verify` describes its backup",
                                           "The report of `verify` has the ids and the counts that the lines give.",
                                           "docs/reference/metactl.md"};

// Mutates random lines of the valid backup `lines`. The parser must reject invalid JSON and wrong types, and must read
// valid keys as the JSON library does.
void CheckChangedLines(const std::vector<std::string>& lines, Prng& prng, Verdict& verdict);

// Runs `verify` on the valid backup `lines`, and checks the ids and counts in its report. In half of the cases it first
// purges a random prefix of the log.
void CheckVerifyReport(std::vector<std::string> lines, Prng& prng, Verdict& verdict);

}  // namespace metasrv::sim
