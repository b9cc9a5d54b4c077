#pragma once

#include <rocksdb/file_system.h>

#include <cstdint>
#include <expected>
#include <optional>
#include <string>

#include "io/error.h"

namespace metasrv::io {

// Where the records of a write-ahead log end.
struct WalEnd {
  std::string path;
  std::uint64_t bytes = 0;
};

// Finds the last complete record in the newest write-ahead log of RocksDB in `directory`. Behind it there may be space
// that was reserved, and a record that was being written when the power went. Such a record is told from a damaged one
// by what a disk does: it writes whole sectors, so that what is missing of a record is a sector of zeros, or lies
// behind the end of the file; and nothing was written behind it (docs/internals/storage.md, on torn tails).
// None when there is no such file. Requires: every record was synced before the next one was begun. Errors: kCorrupt,
// kIo.
[[nodiscard]] std::expected<std::optional<WalEnd>, Error> FindWalEnd(rocksdb::FileSystem& files,
                                                                     const std::string& directory);

}  // namespace metasrv::io
