#pragma once

#include <string>

#include "io/file_system.h"

namespace metasrv::stores {

// Says in `directory` which snapshot the durable state is, by a file "<id>.snap" in the place of the one before;
// scripts wait for such files (metactl.md §4.4, config-and-cli.md §8). Nothing reads them back: the state itself is a
// store of its own. Errors: kIo, kNoSpace.
[[nodiscard]] io::Result<void> MarkSnapshot(io::FileSystem& files, const std::string& directory, const std::string& id);

}  // namespace metasrv::stores
