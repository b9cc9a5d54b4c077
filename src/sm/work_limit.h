#pragma once

#include <cstddef>
#include <cstdint>

namespace metasrv::sm {

// A limit on the work of reading or changing the state. Reading a row counts as one row, and changing a record counts
// as kRowsPerChange more.
struct WorkLimit {
  std::size_t rows = SIZE_MAX;
  std::size_t bytes = SIZE_MAX;
};

inline constexpr std::size_t kRowsPerChange = 3;

}  // namespace metasrv::sm
