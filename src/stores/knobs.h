#pragma once

#include <cstddef>

namespace metasrv::stores {

// The internal limits of this layer. Only the simulator changes them (sim/world/knobs.cc).
struct Knobs {
  // Log writes that an import has under way at most, a batch each.
  std::size_t import_log_writes_max = 8;
  // A takeover reports its progress after so many records.
  std::size_t records_per_report = 100'000;
};
inline constinit Knobs knobs;

}  // namespace metasrv::stores
