#pragma once

#include <cstddef>

namespace metasrv::restore {

// The internal limits of this layer. Only the simulator changes them (sim/base/knobs.cc).
struct Knobs {
  // The lines of a full backup are parsed in batches of this size.
  std::size_t parsed_batch_bytes = std::size_t{1} << 20U;
  // The memory for the parsed commands of one chunk, each of which can take fifty times its serialized size. The state
  // machine itself parses the commands beyond this limit.
  std::size_t arena_bytes_max = std::size_t{32} << 20U;
  // A prefetch thread claims this many adjacent rows at a time, because adjacent rows share index blocks.
  std::size_t claimed_rows = 256;
  // The limit on the total size of the values that a replay prefetches.
  std::size_t prefetched_bytes_max = std::size_t{16} << 20U;
  // The entries that a replay applies in one batch. Larger batches are slower, because their records do not stay in the
  // CPU cache.
  std::size_t batch_entries = 32;
  // A replay applies an entry that touches more rows than this as a bulk entry (decision 0041).
  std::size_t batch_rows = 81920;
  // A chunk of a log, or a batch of copied rows, ends at this size.
  std::size_t chunk_bytes = std::size_t{1} << 20U;
};

inline constinit Knobs knobs;

}  // namespace metasrv::restore
