#pragma once

#include <string>
#include <vector>

#include "sim/base/probes.h"
#include "sim/base/verdict.h"
#include "sim/checkers/tools/tool_machine.h"

namespace metasrv::sim {

inline constexpr Property kTakeoverKeepsData = {
    "a takeover keeps all data",
    "An export or a start on the files of databend-meta gives their whole content. With a changed byte it fails, or "
    "loses only a last record that may have been torn.",
    "docs/internals/storage.md"};

// Writes the valid backup `lines` as upstream's data directory, corrupts a file in half of the cases, and checks what
// an export and a start read from it. Requires: the machine has no data directory.
void CheckTakeover(const std::vector<std::string>& lines, ToolMachine& machine, Verdict& verdict, Probes& probes);

}  // namespace metasrv::sim
