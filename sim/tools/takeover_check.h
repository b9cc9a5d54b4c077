#pragma once

#include <string>
#include <vector>

#include "sim/checkers/verdict.h"
#include "sim/tools/tool_machine.h"
#include "sim/world/probes.h"

namespace metasrv::sim {

inline constexpr Property kTakeoverKeepsData = {
    "a takeover keeps all data",
    "An export or a start on the files of databend-meta gives their whole content. With a changed byte it fails, or "
    "loses only a last record that may have been torn.",
    "docs/internals/storage.md"};

// Writes a sound backup as the directory of databend-meta, and reads that. Requires: the machine has no data directory.
void CheckTakeover(const std::vector<std::string>& lines, ToolMachine& machine, Verdict& verdict, Probes& probes);

}  // namespace metasrv::sim
