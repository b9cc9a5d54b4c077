#pragma once

#include <string>
#include <vector>

#include "common/prng.h"
#include "sim/checkers/verdict.h"

// Production's readers of a backup, compared with an independent JSON library.
namespace metasrv::sim {

inline constexpr Property kLinesAreStrictJson = {
    "a backup line is strict JSON",
    "The parser refuses invalid JSON and values of a wrong type, and reads every valid spelling of a key.",
    "export-format.md §1, §11"};
inline constexpr Property kVerifyCounts = {"`verify` describes its backup",
                                           "The report of `verify` has the ids and the counts that the lines give.",
                                           "docs/reference/metactl.md"};

// Changes drawn lines of a sound backup, and parses each one.
void CheckChangedLines(const std::vector<std::string>& lines, Prng& prng, Verdict& verdict);

// Verifies a sound backup, in half of the cases after a drawn purge of its log.
void CheckVerifyReport(std::vector<std::string> lines, Prng& prng, Verdict& verdict);

}  // namespace metasrv::sim
