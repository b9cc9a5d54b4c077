#pragma once

#include <rocksdb/file_system.h>

#include <memory>
#include <string>

#include "io/error.h"

namespace metasrv::io {

// Returns a RocksDB file system that refuses changes once the path `directory` leads to a different directory, as
// PinnedFiles does. It also refuses to open tables there, because all databases use the same file names. It guards
// nothing if `directory` is absent. Errors: kIo.
[[nodiscard]] Result<std::shared_ptr<rocksdb::FileSystem>> NewDirectoryGuard(
    const std::shared_ptr<rocksdb::FileSystem>& base, const std::string& directory);

}  // namespace metasrv::io
