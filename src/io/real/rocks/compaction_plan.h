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

// See Level0FilesPerRun.
inline constexpr std::size_t kLevel0FilesPerRun = 12;
// With less free space, small amounts of garbage are worth a compaction. The node refuses writes a little further down.
inline constexpr std::uint64_t kTightDiskBytes = std::uint64_t{640} << 20U;

struct CompactionInput {
  std::vector<SstFile> files;  // level 0 has the newest file first
  std::uint64_t free_bytes = 0;
  std::uint64_t oldest_snapshot = UINT64_MAX;  // its sequence number
  std::uint64_t table_bytes = 0;               // of a row table; the other sizes scale with it
  bool is_busy = false;                        // writes come fast, and will soon make more garbage
  std::vector<std::string> hints;              // see TombstoneHints
};

struct Compaction {
  std::vector<std::string> files;
  int output_level = kBottomLevel;  // never 0
  std::vector<std::string> cuts;    // ascending keys that begin an output file
  std::uint64_t file_bytes = 0;     // limit of an output file
};

// Level 0 becomes a run when it has this many files: kLevel0FilesPerRun, or more while its rows are large.
[[nodiscard]] std::size_t Level0FilesPerRun(const CompactionInput& input);

// The next step that keeps the number of files that a read must search small.
[[nodiscard]] std::optional<Compaction> PlanForReads(const CompactionInput& input);

// The next step that removes garbage. Each step consumes files of the last survey, so a series of them ends.
[[nodiscard]] std::optional<Compaction> PlanForSpace(const CompactionInput& input);

}  // namespace metasrv::io
