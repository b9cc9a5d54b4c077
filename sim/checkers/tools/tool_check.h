#pragma once

#include <string>
#include <vector>

#include "sim/base/probes.h"
#include "sim/base/verdict.h"
#include "sim/checkers/tools/tool_machine.h"

namespace metasrv::sim {

inline constexpr Property kBackupFileIsAtomic = {
    "a backup file is replaced atomically",
    "An export leaves the old file or the whole new one, durably once it has succeeded. One without records leaves the "
    "old file.",
    "metactl.md §6.1"};
inline constexpr Property kToolImportIsAtomic = {
    "import and restore are atomic",
    "Each directory has its old content or that of the backup, durably once the command has succeeded. A truncated "
    "file is refused, and so is a restore over data without --overwrite.",
    "docs/internals/storage.md, K13"};

// Tests databend-metactl's commands under faults: it saves the valid backup `lines` to a file, and imports or restores
// that file. In one case in four it tests the takeover of upstream's files instead.
void CheckTools(const std::vector<std::string>& lines, ToolMachine& machine, Verdict& verdict, Probes& probes);

}  // namespace metasrv::sim
