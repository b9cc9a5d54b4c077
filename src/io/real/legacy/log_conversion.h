#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "io/real/log/log_directory.h"
#include "io/storage_env.h"

namespace metasrv::io {

// Told of a long conversion from time to time; may be empty.
using ConversionProgress = std::function<void(std::uint64_t entries)>;

// Makes segments of a log that was stored as a RocksDB, and removes what is left of that one; does nothing where there
// is none. Other files in the directory stay. A crash at any moment leaves either log, whole. `directory` is `path`,
// open for writing. Errors: kCorrupt, kIo, kNoSpace, kIncompatible.
[[nodiscard]] Result<void> ConvertOldLog(const std::string& path, LogDirectory& directory, const StorageEnv& env,
                                         const ConversionProgress& on_progress);

}  // namespace metasrv::io
