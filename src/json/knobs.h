#pragma once

#include <cstddef>

namespace metasrv::json {

// The internal limits of this layer. Only the simulator changes them (sim/world/knobs.cc).
struct Knobs {
  // After a text larger than this the parser frees its buffers.
  std::size_t kept_buffer_bytes = 8 * 1024 * 1024;
  // Longer requests have a parser of their own.
  std::size_t short_request_bytes = std::size_t{64} << 10U;
};
inline constinit Knobs knobs;

}  // namespace metasrv::json
