#pragma once

#include "ctl/cli/command_table.h"

namespace metasrv::ctl {

// Declares the commands `init`, `raft-dir`, `member`, `wait-ready` and `kv`.
void DeclareEverydayCommands(CommandTable& table);

}  // namespace metasrv::ctl
