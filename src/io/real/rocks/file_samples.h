#pragma once

#include <rocksdb/table_properties.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace metasrv::io {

// A sample of the rows of an SST file, stored in its properties. Each byte of the file is equally likely to be sampled,
// so the share of sampled rows that were deleted later estimates the share of the file that a compaction frees.
// Counting tombstones cannot do that: one of them may hide 30 bytes or 30 MB.
struct FileSamples {
  struct Row {
    std::string key;  // empty: too long to be kept
    std::uint64_t bytes = 0;
  };

  // Both are uncompressed sizes of keys and values.
  std::uint64_t obsolete_bytes = 0;  // tombstones, and versions that a newer one in the same file hides
  std::uint64_t sampled_bytes = 0;   // all other rows; each of `rows` stands for an equal share
  std::vector<Row> rows;
};

// Adds FileSamples to each file that is written.
[[nodiscard]] std::shared_ptr<rocksdb::TablePropertiesCollectorFactory> NewFileSampler();

// None for a file of an earlier release.
[[nodiscard]] std::optional<FileSamples> ReadFileSamples(const rocksdb::TableProperties& properties);

}  // namespace metasrv::io
