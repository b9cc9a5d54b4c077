#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "io/storage_env.h"
#include "stores/log/log_directory.h"

namespace metasrv::io {

// Called periodically during a conversion with the number of entries copied so far; may be empty.
using ConversionProgress = std::function<void(std::uint64_t entries)>;

// Converts a log of the first release, which is a RocksDB, into segment files, and removes the RocksDB's files. Does
// nothing if there is no such log. Other files in the directory stay. A crash at any moment leaves either the old or
// the new log complete. `directory` is `path`, opened for writing. Errors: kCorrupt, kIo, kNoSpace, kIncompatible.
[[nodiscard]] Result<void> ConvertOldLog(const std::string& path, stores::LogDirectory& directory,
                                         const StorageEnv& env, const ConversionProgress& on_progress);

}  // namespace metasrv::io
