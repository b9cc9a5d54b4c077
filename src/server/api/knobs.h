#pragma once

#include <cstddef>

namespace metasrv::server {

// The internal limits of this layer. Only the simulator changes them (sim/world/knobs.cc).
struct ApiKnobs {
  // So many elements take about 5 ms to decode.
  std::size_t slow_elements = 20'000;
  // Longer JSON may take more than 10 ms to parse.
  std::size_t slow_json_bytes = std::size_t{512} << 10U;
  // A shorter read has fewer keys than the lowest `read_keys_max` that can be configured.
  std::size_t uncounted_read_bytes = std::size_t{16} << 10U;
  // A read of more keys waits for all pending entries: comparing them would block the loop.
  std::size_t compared_keys_max = 4096;
  // A multi-get looks up this many keys together, off the loop ...
  std::size_t group_keys = 128;
  // ... until the records of one group exceed this.
  std::size_t group_bytes_max = std::size_t{512} << 10U;
  // What a peer takes as one message. A longer list can only be streamed.
  std::size_t json_list_bytes_max = std::size_t{32} << 20U;
  // A chunk ends early rather than come near the message limit; one longer line still goes alone.
  std::size_t export_chunk_bytes_max = std::size_t{4} * 1024 * 1024;
  // From this size on an answer is encoded in the background.
  std::size_t large_answer_bytes = std::size_t{1} << 20U;
};
inline constinit ApiKnobs api_knobs;

}  // namespace metasrv::server
