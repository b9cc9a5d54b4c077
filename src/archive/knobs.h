#pragma once

#include <cstddef>

namespace metasrv::archive {

// The internal limits of this layer. Only the simulator changes them (sim/base/knobs.cc).
struct Knobs {
  // The number of names in one page of a listing.
  std::size_t page_objects = 1000;
  // The maximum number of entries in a log object that a leader uploads. It must not exceed kLogObjectEntriesMax.
  std::size_t shipped_entries_max = 65536;
  // The maximum output of one decompression step.
  std::size_t decompress_bytes_max = std::size_t{256} << 10U;
  // The bytes of a full backup that one read-back job decompresses.
  std::size_t scan_step_bytes = std::size_t{1} << 20U;
  // A restore writes the remembered request ids in batches of this size.
  std::size_t request_batch_bytes = std::size_t{1} << 20U;
};
inline constinit Knobs knobs;

}  // namespace metasrv::archive
