#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace metasrv::io {

inline constexpr int kBottomLevel = 6;

// An estimate of what compaction can remove from a file once no snapshot reads it.
struct Garbage {
  std::uint64_t bytes = 0;
  bool is_all = false;        // no row of the file is expected to survive
  bool is_in_itself = false;  // the file has tombstones, or several versions of a row
};

// A live file of the database, as compaction sees it.
struct SstFile {
  std::string name;
  int level = 0;
  std::string smallest;
  std::string largest;
  std::uint64_t bytes = 0;
  std::uint64_t raw_bytes = 0;          // of keys and values, uncompressed
  std::uint64_t metadata_bytes = 0;     // about what a flat index and the filter take
  std::uint64_t largest_row_bytes = 0;  // among its samples
  std::uint64_t entries = 0;
  std::uint64_t tombstones = 0;
  bool has_range_tombstone = false;
  std::uint64_t smallest_sequence = 0;
  std::uint64_t largest_sequence = 0;
  std::optional<Garbage> garbage;  // none: the file is newer than the last survey
};

}  // namespace metasrv::io
