#pragma once

#include <cstddef>
#include <expected>
#include <string>
#include <system_error>

#include "io/file_system.h"

namespace metasrv::io {

// The size limit for a configuration file, a certificate or a script. Reading a longer file fails with EFBIG.
inline constexpr std::size_t kFileBytesMax = std::size_t{32} << 20U;

// Reads `path`, a file or a pipe, to its end. Errors: the system's error code, also if `path` is a directory.
[[nodiscard]] std::expected<std::string, std::error_code> ReadFile(FileSystem& files, const std::string& path);
// Reads from the real file system. It is meant for the settings of the process: configuration, credentials and /proc.
[[nodiscard]] std::expected<std::string, std::error_code> ReadFile(const std::string& path);

}  // namespace metasrv::io
