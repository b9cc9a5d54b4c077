#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "io/file_system.h"

namespace metasrv::stores {

// An upper bound for the free space that opening a node's stores needs.
inline constexpr std::uint64_t kOpenBytes = std::uint64_t{8} << 20U;
// Below this free space the log accepts no more entries. The rest is kept for writes that cannot be refused.
inline constexpr std::uint64_t kFreeBytesMin = std::uint64_t{128} << 20U;

// Returns the free bytes of the file system of `path`, excluding those reserved for root, or nullopt if unknown.
[[nodiscard]] std::optional<std::uint64_t> FreeDiskBytes(io::FileSystem& files, const std::string& path);

// Extends a kNoSpace error with the free space at `path`, the `needed` bytes and the remedy. Returns other errors
// unchanged.
[[nodiscard]] io::Error ExplainSpace(io::FileSystem& files, io::Error error, const std::string& path,
                                     std::uint64_t needed);

}  // namespace metasrv::stores
