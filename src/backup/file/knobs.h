#pragma once

#include <cstddef>

namespace metasrv::backup {

// The internal limits of this layer. Only the simulator changes them (sim/world/knobs.cc).
struct Knobs {
  // How much an import collects before it hands it to the sink.
  std::size_t import_batch_bytes = 1024 * 1024;
  // The size of one read of upstream's files.
  std::size_t read_bytes = std::size_t{1} << 20U;
  // The first guess at the size of a record in those files.
  std::size_t first_piece_bytes = std::size_t{64} << 10U;
};
inline constinit Knobs knobs;

}  // namespace metasrv::backup
