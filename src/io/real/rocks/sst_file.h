#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace metasrv::io {

inline constexpr int kBottomLevel = 6;

// An estimate of what compaction can remove from a file once no snapshot reads it.
struct Garbage {
  std::uint64_t bytes = 0;
  bool is_whole_file = false;         // no row of the file is expected to survive
  bool has_obsolete_entries = false;  // the file has tombstones, or several versions of a row
};

// A live file of the database, as compaction sees it.
struct SstFile {
  std::string name;
  int level = 0;
  std::string smallest;  // the smallest key
  std::string largest;   // the largest key
  std::uint64_t bytes = 0;
  std::uint64_t raw_bytes = 0;          // the uncompressed size of keys and values
  std::uint64_t metadata_bytes = 0;     // the estimated size of a flat index and the filter
  std::uint64_t largest_row_bytes = 0;  // the size of the largest sampled row
  std::uint64_t entries = 0;
  std::uint64_t tombstones = 0;
  bool has_range_tombstone = false;
  std::uint64_t smallest_sequence = 0;
  std::uint64_t largest_sequence = 0;
  std::optional<Garbage> garbage;  // nullopt: the file is newer than the last estimate
};

}  // namespace metasrv::io
