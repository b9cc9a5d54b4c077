#pragma once

#include <cstddef>

namespace metasrv::json {

// The internal limits of this layer. Only the simulator changes them (sim/base/knobs.cc).
struct Knobs {
  // The parser frees its buffers after parsing a text that is larger than this.
  std::size_t kept_buffer_bytes = 8 * 1024 * 1024;
  // Requests up to this size share one parser per thread. A longer request gets a parser of its own.
  std::size_t short_request_bytes = std::size_t{64} << 10U;
};
inline constinit Knobs knobs;

}  // namespace metasrv::json
