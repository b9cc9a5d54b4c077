#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "io/file_system.h"

namespace metasrv::io {

// Opening the databases of a node takes less.
inline constexpr std::uint64_t kOpenBytes = std::uint64_t{8} << 20U;
// With less free space a log takes no more entries: room for what must still be written.
inline constexpr std::uint64_t kFreeBytesMin = std::uint64_t{128} << 20U;

// Bytes that any process may still write to the file system of `path`, without those that are kept for root; none when
// that is not known.
[[nodiscard]] std::optional<std::uint64_t> FreeDiskBytes(FileSystem& files, const std::string& path);

// Adds to an error of the kind kNoSpace how much is free where `path` is, that `needed` bytes are needed, and what
// helps. Other errors stay as they are.
[[nodiscard]] Error ExplainSpace(FileSystem& files, Error error, const std::string& path, std::uint64_t needed);

}  // namespace metasrv::io
