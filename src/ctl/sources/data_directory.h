#pragma once

#include "ctl/sources/offline.h"
#include "stores/backend.h"

namespace metasrv::ctl {

// Whether a node ever stored something in `path`. Opening the directory to find out would create it.
[[nodiscard]] std::expected<bool, std::string> IsDataDirectory(io::FileSystem& files, const std::string& path);

// Opens the data directories of stopped nodes with the stores of `backend`.
[[nodiscard]] OpenDirectory DirectoryOpener(stores::Backend backend);

}  // namespace metasrv::ctl
