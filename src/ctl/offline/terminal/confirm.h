#pragma once

#include <string>

#include "ctl/offline/terminal/terminal.h"

namespace metasrv::ctl {

// Prints the plan of a dangerous command, and succeeds if the operator agrees: with --yes, or at the terminal.
[[nodiscard]] CommandResult Confirm(const std::string& plan, bool yes, const Terminal& terminal);

}  // namespace metasrv::ctl
