#pragma once

#include <cstddef>

namespace metasrv::stores {

// The internal limits of this layer. Only the simulator changes them (sim/base/knobs.cc).
struct Knobs {
  // The most log writes, of one batch each, that an import has in flight.
  std::size_t import_log_writes_max = 8;
  // The conversion of upstream's files reports its progress each time it has copied this many records.
  std::size_t records_per_report = 100'000;
};
inline constinit Knobs knobs;

}  // namespace metasrv::stores
