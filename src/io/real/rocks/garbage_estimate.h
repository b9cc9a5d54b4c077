#pragma once

#include <rocksdb/db.h>

#include <expected>
#include <map>
#include <string>
#include <vector>

#include "io/real/rocks/sst_file.h"

namespace metasrv::io {

// Maps the name of each SST file to its estimated garbage.
using GarbageEstimates = std::map<std::string, Garbage>;

// Estimates the garbage of every live file by looking up its sampled rows. Blocks.
[[nodiscard]] std::expected<GarbageEstimates, rocksdb::Status> EstimateGarbage(rocksdb::DB& db);

// Returns the live files, ordered by level; level 0 has the newest file first.
[[nodiscard]] std::expected<std::vector<SstFile>, rocksdb::Status> ListFiles(rocksdb::DB& db,
                                                                             const GarbageEstimates& estimates);

}  // namespace metasrv::io
