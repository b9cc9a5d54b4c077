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

// Whether the log in `directory` is one that was stored before logs had files of their own: a RocksDB.
[[nodiscard]] Result<bool> IsOldLog(FileSystem& files, const std::string& directory);

// Opens such a log, and changes nothing on its disk: writes fail. Damage is an error; only the last record may be
// unfinished, and is then as if it had never been begun. `env` null: the operating system's.
// Errors: kCorrupt, kIo, kIncompatible.
[[nodiscard]] std::expected<std::unique_ptr<LogStore>, Error> OpenOldLog(const std::string& directory,
                                                                         rocksdb::Env* env = nullptr);

}  // namespace metasrv::io
