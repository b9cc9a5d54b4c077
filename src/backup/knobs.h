#pragma once

#include <cstddef>

namespace metasrv::backup {

// The internal limits of this layer. Only the simulator changes them (sim/base/knobs.cc).
struct Knobs {
  // An import collects this many bytes before it passes them to the sink.
  std::size_t import_batch_bytes = 1024 * 1024;
  // A block of rows in a binary backup ends at this size.
  std::size_t row_block_bytes = std::size_t{128} << 10U;
  // An import of such blocks lets this many wait for the disk.
  std::size_t pending_blocks_max = 32;
  // It begins another file of the state after this many bytes.
  std::size_t loaded_file_bytes = std::size_t{32} << 20U;
  // The size of one read from an upstream log or snapshot file.
  std::size_t read_bytes = std::size_t{1} << 20U;
  // The initial guess at the size of a record in an upstream file. The reader doubles it until the record fits.
  std::size_t initial_record_bytes = std::size_t{64} << 10U;
};
inline constinit Knobs knobs;

}  // namespace metasrv::backup
