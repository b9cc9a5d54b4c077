#pragma once

#include <rocksdb/db.h>

#include <expected>
#include <map>
#include <string>
#include <vector>

#include "io/real/rocks/sst_file.h"

namespace metasrv::io {

// By file name.
using GarbageSurvey = std::map<std::string, Garbage>;

// Looks up the sampled rows of every live file. Blocks.
[[nodiscard]] std::expected<GarbageSurvey, rocksdb::Status> SurveyGarbage(rocksdb::DB& db);

// The live files by level; level 0 has the newest file first.
[[nodiscard]] std::expected<std::vector<SstFile>, rocksdb::Status> ListFiles(rocksdb::DB& db,
                                                                             const GarbageSurvey& survey);

}  // namespace metasrv::io
