#pragma once

#include <cstddef>

namespace metasrv::restore {

// The internal limits of this layer. Only the simulator changes them (sim/world/knobs.cc).
struct Knobs {
  // The lines of a full backup are parsed in batches of this size.
  std::size_t parsed_batch_bytes = std::size_t{1} << 20U;
  // A parsed command can be fifty times its size. The state machine parses those beyond this limit itself.
  std::size_t arena_bytes_max = std::size_t{32} << 20U;
  // Neighbours share index blocks, so a thread claims several.
  std::size_t claimed_rows = 256;
  // The values that a replay reads ahead.
  std::size_t prefetched_bytes_max = std::size_t{16} << 20U;
  // The records of a batch should stay in the CPU cache: larger batches are slower.
  std::size_t batch_entries = 32;
  // A replay applies an entry that touches more rows as a bulk entry (decision 0041).
  std::size_t batch_rows = 81920;
  // A chunk of a log, or a batch of copied rows, ends at this size.
  std::size_t chunk_bytes = std::size_t{1} << 20U;
};

inline constinit Knobs knobs;

}  // namespace metasrv::restore
