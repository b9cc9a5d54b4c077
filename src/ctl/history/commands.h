#pragma once

#include "ctl/archive/backend.h"
#include "ctl/commands.h"

// The commands over a cluster's past (history.md).
namespace metasrv::ctl {

[[nodiscard]] CommandResult Execute(const HistoryCommand& command, const ArchiveBackend& backend,
                                    const Terminal& terminal);
[[nodiscard]] CommandResult Execute(const DiffCommand& command, const ArchiveBackend& backend,
                                    const Terminal& terminal);
[[nodiscard]] CommandResult Execute(const UndoCommand& command, const ArchiveBackend& backend,
                                    const Terminal& terminal);
// Requires: `command.at`.
[[nodiscard]] CommandResult GetAt(const GetCommand& command, const ArchiveBackend& backend, const Terminal& terminal);

}  // namespace metasrv::ctl
