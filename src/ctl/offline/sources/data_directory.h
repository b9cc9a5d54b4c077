#pragma once

#include "ctl/offline/sources/offline.h"
#include "stores/backend.h"

namespace metasrv::ctl {

// Returns whether a node has ever stored data in `path`. Unlike opening the directory, this check does not create it.
[[nodiscard]] std::expected<bool, std::string> IsDataDirectory(io::FileSystem& files, const std::string& path);

// Returns a function that opens the data directory of a stopped node with the stores of `backend`.
[[nodiscard]] OpenDirectory DirectoryOpener(stores::Backend backend);

}  // namespace metasrv::ctl
