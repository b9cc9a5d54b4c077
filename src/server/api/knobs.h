#pragma once

#include <cstddef>

namespace metasrv::server {

// The internal limits of this layer. Only the simulator changes them (sim/base/knobs.cc).
struct ApiKnobs {
  // A request with more elements is decoded in the background. This many take about 5 ms.
  std::size_t slow_elements = 20'000;
  // Longer JSON is parsed in the background, because it may take more than 10 ms.
  std::size_t slow_json_bytes = std::size_t{512} << 10U;
  // The keys of a read request up to this size are not counted, because it cannot exceed the lowest configurable
  // `read_keys_max`.
  std::size_t uncounted_read_bytes = std::size_t{16} << 10U;
  // A read of more keys waits until all committed entries are applied, because comparing its keys with theirs would
  // block the loop.
  std::size_t compared_keys_max = 4096;
  // A multi-get looks up this many keys in one group, off the loop.
  std::size_t group_keys = 128;
  // A multi-get falls back to single lookups once the records of one group exceed this size.
  std::size_t group_bytes_max = std::size_t{512} << 10U;
  // The size limit of a list that is returned as one JSON message, which is the most that a peer accepts. A longer list
  // must be streamed.
  std::size_t json_list_bytes_max = std::size_t{32} << 20U;
  // A chunk of an export ends at this size, to stay well below the message limit. A single longer line is still sent
  // whole.
  std::size_t export_chunk_bytes_max = std::size_t{4} * 1024 * 1024;
  // A response of at least this size is encoded in the background.
  std::size_t large_answer_bytes = std::size_t{1} << 20U;
};
inline constinit ApiKnobs api_knobs;

}  // namespace metasrv::server
