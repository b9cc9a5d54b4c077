#pragma once

#include "client/context.h"
#include "ctl/cli/command_line.h"
#include "ctl/offline/sources/backends.h"
#include "ctl/offline/terminal/terminal.h"

// Chooses the node that serves a parsed command, and calls the function that executes the command.
namespace metasrv::ctl {

[[nodiscard]] bool CallsNodes(const Command& command);
// Returns whether `command`, which was parsed without a context, would have used a context.
[[nodiscard]] bool NeedsContext(const Command& command);

// Executes `command`. Sets `exit_status` if the command has more exit statuses than success and failure.
[[nodiscard]] CommandResult Dispatch(Command command, const client::Context& context, const Backends& backends,
                                     const Terminal& terminal, int& exit_status);

}  // namespace metasrv::ctl
