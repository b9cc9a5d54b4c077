#pragma once

#include <string>

#include "io/file_system.h"

// The file DIVERGED in a df_meta, which `meta` names: a leader has found another history in that directory
// (docs/decisions/0051). Every call blocks.
namespace metasrv::stores {

// Empty if there is none. Errors: kIo.
[[nodiscard]] io::Result<std::string> ReadVerdict(io::FileSystem& files, const std::string& meta);
// Atomic and durable. Errors: kIo, kNoSpace.
[[nodiscard]] io::Result<void> WriteVerdict(io::FileSystem& files, const std::string& meta, const std::string& verdict);
// A crash may undo this, and the next start then examines the verdict again. Errors: kIo.
[[nodiscard]] io::Result<void> RemoveVerdict(io::FileSystem& files, const std::string& meta);

}  // namespace metasrv::stores
