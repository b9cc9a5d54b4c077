#pragma once

#include <cstddef>

namespace metasrv::archive {

// The internal limits of this layer. Only the simulator changes them (sim/world/knobs.cc).
struct Knobs {
  // Names in one page of a listing.
  std::size_t page_objects = 1000;
  // Entries in one log object that a leader writes; at most kLogObjectEntriesMax.
  std::size_t shipped_entries_max = 65536;
  // The output of one step of decompression.
  std::size_t decompress_bytes_max = std::size_t{256} << 10U;
  // Content of a full backup that one job of a read-back decompresses.
  std::size_t scan_step_bytes = std::size_t{1} << 20U;
  // Known requests are restored in batches of this size.
  std::size_t request_batch_bytes = std::size_t{1} << 20U;
};
inline constinit Knobs knobs;

}  // namespace metasrv::archive
