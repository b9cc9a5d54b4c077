#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "io/real/rocks/sst_file.h"

// Picks the next compaction (docs/internals/storage.md, "Compaction"). Pure functions of the files and the free space.
//
// Level 0 has the flushed files. Levels 1 to 5 have sorted runs, the newest on top, and the bottom level has the rest.
// Runs are cut where the bottom files begin, so the key space falls into shards that are compacted one at a time.
namespace metasrv::io {

// The default number of level-0 files that are merged into one sorted run (see Level0FilesPerRun).
inline constexpr std::size_t kLevel0FilesPerRun = 12;
// Below this free space, even small amounts of garbage are worth a compaction. The node refuses writes at a slightly
// lower threshold.
inline constexpr std::uint64_t kTightDiskBytes = std::uint64_t{640} << 20U;

struct CompactionInput {
  std::vector<SstFile> files;  // level 0 has the newest file first
  std::uint64_t free_bytes = 0;
  std::uint64_t oldest_snapshot = UINT64_MAX;  // the sequence number of the oldest RocksDB snapshot
  std::uint64_t table_bytes = 0;               // the size of a row table; the other limits scale with it
  bool is_busy = false;                        // the write rate is high, so more garbage will follow soon
  std::vector<std::string> hints;              // keys at which scans met many tombstones (TombstoneHints)
};

struct Compaction {
  std::vector<std::string> files;
  int output_level = kBottomLevel;  // never 0
  std::vector<std::string> cuts;    // ascending keys that begin an output file
  std::uint64_t file_bytes = 0;     // the size limit of an output file
};

// Returns how many level-0 files are merged into one run: kLevel0FilesPerRun, or more while their rows are large.
[[nodiscard]] std::size_t Level0FilesPerRun(const CompactionInput& input);

// Returns the next compaction that reduces the number of files that a read must search, if one is due.
[[nodiscard]] std::optional<Compaction> PlanForReads(const CompactionInput& input);

// Returns the next compaction that removes garbage, if one is due. Each one consumes files that have a garbage
// estimate, and its output has none, so repeated calls terminate.
[[nodiscard]] std::optional<Compaction> PlanForSpace(const CompactionInput& input);

}  // namespace metasrv::io
