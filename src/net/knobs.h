#pragma once

#include <cstddef>

namespace metasrv::net {

// The internal limits of this layer. Only the simulator changes them (sim/base/knobs.cc).
struct Knobs {
  // The next HTTP/1.1 request waits while this many bytes of responses are unsent.
  std::size_t http_unsent_bytes_max = std::size_t{64} << 10U;
  // Memory for a whole message is reserved only when the client has proved its size by sending an eighth of it. That
  // threshold is clamped to these bounds.
  std::size_t proof_bytes_min = std::size_t{16} << 10U;
  std::size_t proof_bytes_max = std::size_t{1} << 20U;
  // Up to this size copying a message costs less than sharing it.
  std::size_t copy_bytes_max = 1024;
  // A MessageQueue packs copied messages into chunks of up to this size.
  std::size_t chunk_bytes = std::size_t{64} << 10U;
  // An empty buffer keeps at most this capacity, because its stream may stay idle for months.
  std::size_t idle_capacity = std::size_t{4} << 10U;
  // Extra capacity reserved after a large message, because the DATA frame that ends it may begin the next message.
  std::size_t slack_bytes = std::size_t{1} << 20U;
  // A decoded request up to this size is not counted; only the limit on open calls bounds such requests.
  std::size_t small_request_bytes = 4096;
  // A connection may always have this many open calls, so that one client cannot lock the others out of a port.
  std::size_t guaranteed_calls = 8;
  // Output up to this size is not counted as backlog: it fits into the kernel's buffer, or is part of a connection's
  // fixed cost.
  std::size_t uncounted_output_bytes = std::size_t{16} << 10U;
};
inline constinit Knobs knobs;

}  // namespace metasrv::net
