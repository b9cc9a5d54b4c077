#pragma once

#include <cstddef>

namespace metasrv::stores {

// The internal limits of this layer. Only the simulator changes them (sim/base/knobs.cc).
struct Knobs {
  // The number of blocks that one write fills with zeros when a log file is created.
  std::size_t zeroed_blocks = 256;
  // The size of one read of a log file: a multiple of the sector size.
  std::size_t log_window_bytes = std::size_t{256} << 10U;
  // From this write size on, new log files are only allocated, not zero-filled. For such writes a commit of the file
  // system's journal costs less than writing the zeros.
  std::size_t reserve_from_bytes = std::size_t{128} << 10U;
  // The size of the reserve file of a data directory (directory/reserve.h).
  std::size_t reserve_file_bytes = std::size_t{16} << 20U;
  // The limit of free log files that are kept for reuse. A purge frees several files at once, and a busy log needs as
  // many again before the next purge.
  std::size_t free_files_max = 6;
  // A non-blocking scan skips at most this many entries in one step.
  std::size_t non_blocking_skips_max = 512;
  // A scan that skips more entries than this in one step requests their compaction.
  std::size_t skips_without_hint_max = 1024;
  // A row table copies values up to this size next to their row, and takes over the buffer of larger ones.
  std::size_t copied_bytes_max = 4096;
  // A bulk write stays in memory up to this size, or that of a row table if it is smaller.
  std::size_t bulk_table_bytes_max = std::size_t{32} << 20U;
  // The limit of rows in a chunk of a non-blocking scan, because each row may follow many tombstones.
  std::size_t non_blocking_rows_max = 64;
  // A seek costs about as much as this many calls of a cursor's Next.
  std::size_t steps_per_seek = 12;
  // With StateOptions::writes_may_block, a write waits while more flushes than this are unfinished.
  std::size_t unfinished_flushes_max = 4;
  // A scan copies rows in chunks. This is the size of the first chunk, and each later one is twice as large.
  std::size_t first_chunk_bytes = std::size_t{4} << 10U;
  // The largest chunk of a scan with an upper bound.
  std::size_t chunk_bytes_max = std::size_t{64} << 10U;
  // The largest chunk of a scan without an upper bound, which no client makes. It is larger because each chunk costs a
  // seek in every sorted run, and restarts the readahead.
  std::size_t unbounded_chunk_bytes_max = std::size_t{256} << 10U;
  // The limit of chunks that SharedChunks offers to concurrent scans.
  std::size_t shared_chunks_max = 64;
  // A scan stops filling the block cache after this many bytes, so that it does not evict everything else.
  std::size_t cached_bytes_max = std::size_t{1} << 20U;
  // The most log writes, of one batch each, that an import has in flight.
  std::size_t import_log_writes_max = 8;
  // The conversion of upstream's files reports its progress each time it has copied this many records.
  std::size_t records_per_report = 100'000;
};
inline constinit Knobs knobs;

}  // namespace metasrv::stores
