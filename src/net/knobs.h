#pragma once

#include <cstddef>

namespace metasrv::net {

// The internal limits of this layer. Only the simulator changes them (sim/world/knobs.cc).
struct Knobs {
  // The next request waits while so many bytes of answers are unsent.
  std::size_t http_unsent_bytes_max = std::size_t{64} << 10U;
  // Memory for the rest of a message is reserved once an eighth of it has arrived, within these bounds.
  std::size_t proof_bytes_min = std::size_t{16} << 10U;
  std::size_t proof_bytes_max = std::size_t{1} << 20U;
  // Up to this size copying a message costs less than sharing it.
  std::size_t copy_bytes_max = 1024;
  // Own chunks are filled up to this size.
  std::size_t chunk_bytes = std::size_t{64} << 10U;
  // An empty buffer keeps at most this capacity: its stream may stay idle for months.
  std::size_t idle_capacity = std::size_t{4} << 10U;
  // Reserved behind a large message: the DATA frame that ends it may begin the next one.
  std::size_t slack_bytes = std::size_t{1} << 20U;
  // A decoded request up to this size is bounded by the limit on calls alone.
  std::size_t small_request_bytes = 4096;
  // A connection may always have so many calls, so that one client cannot lock the others out of a port.
  std::size_t guaranteed_calls = 8;
  // Less output than this goes into the kernel's buffer, or is part of the cost of a connection.
  std::size_t uncounted_output_bytes = std::size_t{16} << 10U;
};
inline constinit Knobs knobs;

}  // namespace metasrv::net
