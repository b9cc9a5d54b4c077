#pragma once

#include <rocksdb/file_system.h>

#include <memory>

namespace metasrv::io {

// A file system that deletes no table once a write or a sync of the MANIFEST has failed. The next start may still find
// that record, and needs the tables that it names; RocksDB 7.8 deletes them as the output of a failed ingestion or
// compaction. That start deletes the tables that nothing names.
[[nodiscard]] std::shared_ptr<rocksdb::FileSystem> NewManifestGuard(const std::shared_ptr<rocksdb::FileSystem>& base);

}  // namespace metasrv::io
