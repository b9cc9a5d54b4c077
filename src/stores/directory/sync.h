#pragma once

#include <string>

#include "stores/directory/layout.h"

namespace metasrv::stores {

// Makes a data directory and the path to it durable. The directory may be a fresh copy, or the files of a killed
// process, and so exist only in the page cache. The log syncs its own files when it opens. Errors: kIo, kNoSpace.
[[nodiscard]] io::Result<void> SyncDataDirectory(io::FileSystem& files, const DataPaths& paths,
                                                 const DataListing& listing);

}  // namespace metasrv::stores
