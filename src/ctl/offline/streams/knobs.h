#pragma once

#include <cstddef>

namespace metasrv::ctl {

// The internal limits of this layer. Only the simulator changes them (sim/base/knobs.cc).
struct Knobs {
  // The size of one read or write of a backup file.
  std::size_t file_block_bytes = std::size_t{256} * 1024;
  // The line buffer is freed after a line that is larger than this.
  std::size_t kept_line_bytes = std::size_t{8} * 1024 * 1024;
  // An export that overwrites a file in place buffers at most this much while it checks whether it may replace the
  // file. With a longer log it starts to overwrite before that check.
  std::size_t held_bytes_max = std::size_t{64} << 20U;
  // The size of one step of compression or decompression.
  std::size_t compression_block_bytes = std::size_t{256} * 1024;
  // UTF-16 is decoded in blocks of this size.
  std::size_t decode_block_bytes = std::size_t{64} * 1024;
  // The maximum number of batches that an import or an export queues for the disk.
  std::size_t sink_batches_max = 4;
};
inline constinit Knobs knobs;

}  // namespace metasrv::ctl
