#pragma once

#include <cstddef>

namespace metasrv::io {

// The internal limits of this layer. Only the simulator changes them (sim/base/knobs.cc).
struct Knobs {
  // A DirectoryListing reads ahead once it has met a folder with this many entries.
  std::size_t large_folder_entries = 4096;
  // The limit of names that a DirectoryListing reads ahead.
  std::size_t read_ahead_max = 65'536;
};
inline constinit Knobs knobs;

}  // namespace metasrv::io
