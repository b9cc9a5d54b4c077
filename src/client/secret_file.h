#pragma once

#include <expected>
#include <iostream>
#include <string>
#include <system_error>

#include "io/posix/posix_file_system.h"
#include "io/secret_file.h"

namespace metasrv::client {

// The password that a tool sends. Warns on standard error if the file is ambiguous. Errors: the system's.
[[nodiscard]] inline std::expected<std::string, std::error_code> ReadSecretFile(const std::string& path) {
  const auto bytes = io::ReadSecretFile(io::PosixFileSystem(), path);
  if (!bytes) return std::unexpected(std::error_code(bytes.error().code, std::generic_category()));
  const io::Password password = io::ParsePassword(*bytes);
  if (!password.oddity.empty()) {
    std::cerr << "Warning: the password file " << path << " " << password.oddity
              << "; if the login fails, save the password alone on one line, as UTF-8 without a byte order mark\n";
  }
  return password.value;
}

}  // namespace metasrv::client
