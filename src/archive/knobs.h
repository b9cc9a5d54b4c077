#pragma once

#include <cstddef>

namespace metasrv::archive {

// The internal limits of this layer. Only the simulator changes them (sim/world/knobs.cc).
struct Knobs {
  // Names in one page of a listing.
  std::size_t page_objects = 1000;
  // Entries in one log object that a leader writes; at most kLogObjectEntriesMax.
  std::size_t shipped_entries_max = 65536;
  // The lines of a full backup are parsed in batches of this size.
  std::size_t parsed_batch_bytes = std::size_t{1} << 20U;
  // The output of one step of decompression.
  std::size_t decompress_bytes_max = std::size_t{256} << 10U;
  // A parsed command can be fifty times its size. The state machine parses those beyond this limit itself.
  std::size_t arena_bytes_max = std::size_t{32} << 20U;
  // Neighbours share index blocks, so a thread claims several.
  std::size_t claimed_rows = 256;
  // The values that a replay reads ahead.
  std::size_t prefetched_bytes_max = std::size_t{16} << 20U;
  // Known requests are restored in batches of this size.
  std::size_t request_batch_bytes = std::size_t{1} << 20U;
  // The records of a batch should stay in the CPU cache: larger batches are slower.
  std::size_t replay_batch_entries = 32;
  // A replay applies an entry that touches more rows as a bulk entry (decision 0041).
  std::size_t replay_batch_rows = 81920;
};
inline constinit Knobs knobs;

}  // namespace metasrv::archive
