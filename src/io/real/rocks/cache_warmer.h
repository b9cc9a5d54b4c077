#pragma once

#include <rocksdb/db.h>

#include <cstdint>
#include <set>
#include <string>

#include "io/real/rocks/compaction_plan.h"
#include "io/real/state/row_key.h"

namespace metasrv::io {

// Loads new files of a large state into a block cache that has space for it. Otherwise each compaction and each start
// would be followed by hundreds of thousands of cache misses. Used by the compactor's thread.
class CacheWarmer {
 public:
  CacheWarmer(rocksdb::DB& db, std::uint64_t cache_bytes, std::uint64_t table_bytes);

  // Loads one file of `generation` into the cache. Returns false if no file is worth loading.
  [[nodiscard]] bool LoadNext(const CompactionInput& input, Generation generation);

 private:
  void Load(const SstFile& file);

  rocksdb::DB& db_;
  const std::uint64_t cache_bytes_;
  const std::uint64_t state_bytes_min_;
  std::set<std::string> loaded_;  // the names of the live files that were loaded
};

}  // namespace metasrv::io
