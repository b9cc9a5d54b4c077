#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <string>

#include "io/file_system.h"
#include "io/log_store.h"

namespace rocksdb {
class Env;
}

namespace metasrv::io {

// Returns whether `directory` holds a log in the format of the first release, which is a RocksDB.
[[nodiscard]] Result<bool> IsOldLog(FileSystem& files, const std::string& directory);

// Opens a log of the first release read-only: nothing on the disk changes, and writes fail. Corruption is an error.
// Only the last record may be torn, and is then ignored. A null `env` selects RocksDB's default environment.
// Errors: kCorrupt, kIo, kIncompatible.
[[nodiscard]] std::expected<std::unique_ptr<LogStore>, Error> OpenOldLog(const std::string& directory,
                                                                         rocksdb::Env* env = nullptr);

}  // namespace metasrv::io
