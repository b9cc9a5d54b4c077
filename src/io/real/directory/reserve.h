#pragma once

#include <cstdint>
#include <string>

#include "io/file_system.h"

namespace metasrv::io {

// A file that only takes up room. A start on a full disk deletes it, so that the node can always open its stores and
// report what is wrong.
inline constexpr std::uint64_t kReserveBytes = std::uint64_t{16} << 20U;

// Makes sure that there is one in `meta_dir`, when there is much more room than it takes. A failure changes nothing.
void KeepReserve(FileSystem& files, const std::string& meta_dir);
// Removes it when less than its size is free. Whether it did.
bool ReleaseReserve(FileSystem& files, const std::string& meta_dir);

}  // namespace metasrv::io
