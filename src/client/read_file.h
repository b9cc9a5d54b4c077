#pragma once

#include <cstddef>
#include <expected>
#include <string>
#include <system_error>

#include "io/file_system.h"

namespace metasrv::client {

// Of a configuration, a certificate or a script. A longer file fails with EFBIG.
inline constexpr std::size_t kFileBytesMax = std::size_t{32} << 20U;

// Everything that can be read from `path`, a file or a pipe. Errors: the system's, also for a directory.
[[nodiscard]] std::expected<std::string, std::error_code> ReadFile(io::FileSystem& files, const std::string& path);
// For the settings of the process, which are always on the real file system: configuration, credentials and /proc.
[[nodiscard]] std::expected<std::string, std::error_code> ReadFile(const std::string& path);

}  // namespace metasrv::client
