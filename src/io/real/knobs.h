#pragma once

#include <cstddef>

namespace metasrv::io {

// The internal limits of this layer. Only the simulator changes them (sim/world/knobs.cc).
struct Knobs {
  // Blocks of a new log file that one write fills with zeros.
  std::size_t zeroed_blocks = 256;
  // The size of one read of a log file: a multiple of the sector size.
  std::size_t log_window_bytes = std::size_t{256} << 10U;
  // For writes of this size a commit of the file system's journal costs less than filling their blocks with zeros
  // first.
  std::size_t reserve_from_bytes = std::size_t{128} << 10U;
  // A purge frees several files at once, and a busy log needs as many again before the next one.
  std::size_t free_files_max = 6;
  // A listing reads ahead once it has met a folder of this size.
  std::size_t large_folder_entries = 4096;
  // Names that it reads ahead.
  std::size_t read_ahead_max = 65'536;
  // A non-blocking scan skips at most this many entries in one step.
  std::size_t non_blocking_skips_max = 512;
  // A scan that skips more entries than this in one step asks for their compaction.
  std::size_t skips_without_hint_max = 1024;
  // Larger values keep the memory they came with; smaller ones are copied beside their row.
  std::size_t copied_bytes_max = 4096;
  // Each row of a non-blocking chunk may lie behind many tombstones.
  std::size_t non_blocking_rows_max = 64;
  // A seek costs about as much as this many steps.
  std::size_t steps_per_seek = 12;
  // See StateOptions::writes_may_block.
  std::size_t unfinished_flushes_max = 4;
  // A scan copies rows in chunks that double from this size on.
  std::size_t first_chunk_bytes = std::size_t{4} << 10U;
  // Their largest size.
  std::size_t chunk_bytes_max = std::size_t{64} << 10U;
  // Each chunk costs a seek in every sorted run, and restarts the readahead. No client's scan is without an upper
  // bound.
  std::size_t unbounded_chunk_bytes_max = std::size_t{256} << 10U;
  // A scan looks for its next chunk among so many of other scans.
  std::size_t shared_chunks_max = 64;
  // A longer scan must not push everything else out of the block cache.
  std::size_t cached_bytes_max = std::size_t{1} << 20U;
};
inline constinit Knobs knobs;

}  // namespace metasrv::io
