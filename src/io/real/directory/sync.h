#pragma once

#include <string>

#include "io/real/directory/layout.h"

namespace metasrv::io {

// Makes a data directory and the path to it durable. It may be a copy that is still in the page cache, or what a
// killed process has left. The log syncs its own files when it opens. Errors: kIo, kNoSpace.
[[nodiscard]] Result<void> SyncDataDirectory(FileSystem& files, const DataPaths& paths, const DataSurvey& survey);

}  // namespace metasrv::io
