#pragma once

#include <expected>
#include <string>
#include <string_view>

#include "io/file_system.h"

// Files with passwords, keys and credentials (config-and-cli.md §2.11).
namespace metasrv::io {

// The bytes of a file or a pipe. A process reads each pipe once, and later calls repeat the result. Thread-safe.
// Errors: those of `files`, and the code EFBIG above 1 MiB.
[[nodiscard]] Result<std::string> ReadSecretFile(FileSystem& files, const std::string& path);

// That file's text, as UTF-8 without a byte order mark (common/text_encoding.h). Errors: the cause, without the path.
[[nodiscard]] std::expected<std::string, std::string> ReadTextFile(FileSystem& files, const std::string& path);

// The meanings of a password file. An editor's additions cannot be told from a password that has such bytes.
struct Password {
  std::string value;      // as in every release, the bytes without one line end; the text if only that is UTF-8
  std::string alternate;  // the other of these two; empty if they agree, or if there is no text
  std::string oddity;     // "is UTF-16" or the like, for a warning that names the file; empty for one plain line
};
[[nodiscard]] Password ParsePassword(std::string_view bytes);

}  // namespace metasrv::io
