#pragma once

#include <string>
#include <vector>

#include "ctl/cli/command_line.h"
#include "ctl/cli/context_file.h"
#include "ctl/offline/sources/backends.h"
#include "ctl/offline/terminal/terminal.h"

namespace metasrv::ctl {

// The whole tool: reads the arguments after the program's name, does what they say and returns the exit code: 0, 1 for
// an error at run time, 2 for wrong usage (§1.2).
[[nodiscard]] int Run(std::vector<std::string> arguments, const Environment& environment, const Backends& backends,
                      const Terminal& terminal);

}  // namespace metasrv::ctl
