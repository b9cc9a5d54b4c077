#pragma once

#include <cstddef>
#include <cstdint>

namespace metasrv::sm {

// A bound on work with the state. A row that is read counts once, a record that is changed kRowsPerChange times more.
struct WorkLimit {
  std::size_t rows = SIZE_MAX;
  std::size_t bytes = SIZE_MAX;
};

inline constexpr std::size_t kRowsPerChange = 3;

}  // namespace metasrv::sm
