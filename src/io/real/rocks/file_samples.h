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
    std::string key;  // empty if the key is too long to store
    std::uint64_t bytes = 0;
  };

  // Both are uncompressed sizes of keys and values.
  std::uint64_t obsolete_bytes = 0;  // tombstones, and versions that a newer one in the same file hides
  std::uint64_t sampled_bytes = 0;   // all other rows; each of `rows` stands for an equal share
  std::vector<Row> rows;
};

// Returns the collector that adds FileSamples to each new SST file.
[[nodiscard]] std::shared_ptr<rocksdb::TablePropertiesCollectorFactory> NewFileSampler();

// Returns nullopt if the file has no valid samples, as in files of an earlier release.
[[nodiscard]] std::optional<FileSamples> ReadFileSamples(const rocksdb::TableProperties& properties);

}  // namespace metasrv::io
