#pragma once

#include <rocksdb/file_system.h>

#include <memory>
#include <string>

#include "io/error.h"

namespace metasrv::io {

// A file system that stays in the directory that is at `directory` now, as PinnedFiles does. It opens no table of
// another one either, because two databases use the same names. Guards nothing if `directory` is absent. Errors: kIo.
[[nodiscard]] Result<std::shared_ptr<rocksdb::FileSystem>> NewDirectoryGuard(
    const std::shared_ptr<rocksdb::FileSystem>& base, const std::string& directory);

}  // namespace metasrv::io
