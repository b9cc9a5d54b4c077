#pragma once

#include <rocksdb/file_system.h>

#include <memory>

namespace metasrv::io {

// Returns a file system that deletes no table once a write or a sync of the MANIFEST has failed. The next start may
// still find the failed record, and then needs the tables that it names, but RocksDB 7.8 deletes them as the output of
// a failed ingestion or compaction. The next start deletes the tables that no record names.
[[nodiscard]] std::shared_ptr<rocksdb::FileSystem> NewManifestGuard(const std::shared_ptr<rocksdb::FileSystem>& base);

}  // namespace metasrv::io
