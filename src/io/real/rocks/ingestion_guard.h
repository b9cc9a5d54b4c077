#pragma once

#include <rocksdb/file_system.h>

#include <functional>
#include <memory>

namespace metasrv::io {

// A file system that makes up for two defects of RocksDB's ingestion.
// - A file that cannot be linked is copied. RocksDB does so only after EXDEV and ENOTSUP; file systems without hard
//   links answer EPERM or ENOSYS.
// - A failed read of a file that is being ingested calls `fail_read`, which must not return. RocksDB 7.8 ignores that
//   error: it registers a wrong key range for the file, or fails an assertion.
[[nodiscard]] std::shared_ptr<rocksdb::FileSystem> NewIngestionGuard(
    const std::shared_ptr<rocksdb::FileSystem>& base, std::function<void(const rocksdb::Status&)> fail_read);

}  // namespace metasrv::io
