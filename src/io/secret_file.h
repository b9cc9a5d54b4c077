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

// Like ReadSecretFile, but decodes the bytes to UTF-8 without a byte order mark (common/text_encoding.h).
// Errors: the cause, without the path.
[[nodiscard]] std::expected<std::string, std::string> ReadTextFile(FileSystem& files, const std::string& path);

// The two possible readings of a password file: its *exact* bytes without one line ending, and its decoded and trimmed
// *text*. Both are kept, because what an editor adds (a byte order mark, blanks) might also be part of the password.
struct Password {
  std::string value;      // the exact bytes, as in every release; the text if only the text is valid UTF-8
  std::string alternate;  // the other reading; empty if both agree, or if the text is empty
  // What is unusual about the file, such as "is UTF-16", for a warning that names the file. Empty if it has one plain
  // line.
  std::string format_warning;
};
[[nodiscard]] Password ParsePassword(std::string_view bytes);

}  // namespace metasrv::io
