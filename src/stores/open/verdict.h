#pragma once

#include <string>

#include "io/file_system.h"

// Reads and writes the file DIVERGED in the df_meta folder `meta`. The file holds a leader's *verdict* that this
// directory's history has diverged from the leader's (docs/decisions/0051). Every call blocks.
namespace metasrv::stores {

// Returns an empty string if there is no verdict. Errors: kIo.
[[nodiscard]] io::Result<std::string> ReadVerdict(io::FileSystem& files, const std::string& meta);
// Writes the verdict atomically and durably. Errors: kIo, kNoSpace.
[[nodiscard]] io::Result<void> WriteVerdict(io::FileSystem& files, const std::string& meta, const std::string& verdict);
// The removal is not durable. If a crash undoes it, the next start examines the verdict again. Errors: kIo.
[[nodiscard]] io::Result<void> RemoveVerdict(io::FileSystem& files, const std::string& meta);

}  // namespace metasrv::stores
