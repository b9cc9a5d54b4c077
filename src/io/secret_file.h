#pragma once

#include <expected>
#include <string>
#include <string_view>

#include "io/file_system.h"

// Files with passwords, keys and credentials (config-and-cli.md §2.11).
namespace metasrv::io {

// Returns the bytes of a file or a pipe. A process reads each pipe only once, and later calls return the same bytes.
// Thread-safe.
// Errors: those of `files`, and the code EFBIG above 1 MiB.
[[nodiscard]] Result<std::string> ReadSecretFile(FileSystem& files, const std::string& path);

// Like ReadSecretFile, but decodes the bytes to UTF-8 without a byte order mark (io/text_encoding.h).
// Errors: the cause, without the path.
[[nodiscard]] std::expected<std::string, std::string> ReadTextFile(FileSystem& files, const std::string& path);

// Returns the password or secret in a file with these `bytes`: its text without the white space around it.
// Errors: as for DecodeText.
[[nodiscard]] std::expected<std::string, std::string> ParseSecret(std::string_view bytes);

}  // namespace metasrv::io
