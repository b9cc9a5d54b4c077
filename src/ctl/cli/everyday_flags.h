#pragma once

#include "ctl/cli/command_table.h"

namespace metasrv::ctl {

// `init`, `member`, `wait-ready` and `kv`.
void DeclareEverydayCommands(CommandTable& table);

}  // namespace metasrv::ctl
