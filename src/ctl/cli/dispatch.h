#pragma once

#include "client/context.h"
#include "ctl/cli/command_line.h"
#include "ctl/sources/backends.h"
#include "ctl/terminal/terminal.h"

// From a parsed command to the node that serves it, and to the function that carries it out.
namespace metasrv::ctl {

[[nodiscard]] bool CallsNodes(const Command& command);
// Whether a command that was parsed without a context would have used one.
[[nodiscard]] bool NeedsContext(const Command& command);

// Sets `exit_status` for a command that has one besides success and failure.
[[nodiscard]] CommandResult Dispatch(Command command, const client::Context& context, const Backends& backends,
                                     const Terminal& terminal, int& exit_status);

}  // namespace metasrv::ctl
