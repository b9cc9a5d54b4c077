#pragma once

#include <cstdint>
#include <string>

#include "io/file_system.h"

namespace metasrv::stores {

// A start with less free space than this deletes the reserve file, which only occupies disk space. So the node can
// always open its stores and report the problem.
inline constexpr std::uint64_t kReserveBytes = std::uint64_t{16} << 20U;

// Creates the reserve file in `meta_dir` if it is missing and the disk has ample free space. A failure changes nothing.
void KeepReserve(io::FileSystem& files, const std::string& meta_dir);
// Removes the reserve file if less than kReserveBytes is free. Returns whether it was removed.
bool ReleaseReserve(io::FileSystem& files, const std::string& meta_dir);

}  // namespace metasrv::stores
