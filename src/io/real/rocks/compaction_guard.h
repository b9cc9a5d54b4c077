#pragma once

#include <rocksdb/file_system.h>

#include <functional>
#include <memory>

namespace metasrv::io {

// RocksDB crashes if it fails to write a compaction's output file that has no rows: it then reads that file's smallest
// key. So this file system defers a compaction's write error until the compaction next opens a table. RocksDB opens
// every output that has rows, to verify it, before it records the compaction.
[[nodiscard]] std::shared_ptr<rocksdb::FileSystem> NewCompactionGuard(const std::shared_ptr<rocksdb::FileSystem>& base);

// Runs `compact`, and returns the deferred error or else its status. Requires: `compact` compacts on the calling
// thread.
[[nodiscard]] rocksdb::Status RunGuardedCompaction(const std::function<rocksdb::Status()>& compact);

}  // namespace metasrv::io
