#pragma once

#include "ctl/archive/backend.h"
#include "ctl/commands.h"

// The commands that read an archive (metactl.md §4.20).
namespace metasrv::ctl {

[[nodiscard]] CommandResult ShowArchive(const BackupStatusCommand& command, const ArchiveBackend& backend,
                                        const Terminal& terminal);
[[nodiscard]] CommandResult VerifyArchive(const BackupVerifyCommand& command, const ArchiveBackend& backend,
                                          const Terminal& terminal);
[[nodiscard]] CommandResult ExportFromArchive(const ExportCommand& command, const ArchiveBackend& backend,
                                              const Terminal& terminal);
// For `restore --from`. The arguments outlive the result.
[[nodiscard]] OpenedRestoreSource OpenArchiveSource(const RestoreCommand& command, const ArchiveBackend& backend,
                                                    const Terminal& terminal);

}  // namespace metasrv::ctl
