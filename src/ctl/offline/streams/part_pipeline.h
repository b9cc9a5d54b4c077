#pragma once

#include <functional>

#include "ctl/offline/streams/backup_file.h"
#include "ctl/offline/terminal/terminal.h"

namespace metasrv::ctl {

// Reads and parses the parts of a binary backup on the caller's thread, hands them to `take` on another, and shows
// progress. `parts` is that of `file`.
[[nodiscard]] CommandResult FeedParts(const BackupReader& file, PartReader& parts, const Terminal& terminal,
                                      const std::function<CommandResult(backup::Item&& item)>& take);

}  // namespace metasrv::ctl
