#pragma once

#include <cstddef>

namespace metasrv::rpc {

// The internal limits of this layer. Only the simulator changes them (sim/base/knobs.cc).
struct Knobs {
  // The bytes that a dialled connection sends in one turn of the event loop.
  std::size_t request_bytes_per_turn = std::size_t{1} << 20U;
  // The bytes that an accepted connection sends in one turn of the event loop.
  std::size_t reply_bytes_per_turn = std::size_t{256} << 10U;
  // Heartbeats and votes overtake the messages for a peer while this many bytes of them wait.
  std::size_t backlog_bytes = std::size_t{256} << 10U;
  // How many idle connections one scan remembers for eviction. A scan visits all connections, of which there may be
  // thousands.
  std::size_t idle_found_at_a_time = 256;
};
inline constinit Knobs knobs;

}  // namespace metasrv::rpc
