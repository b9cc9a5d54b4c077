#pragma once

#include <string>

#include "io/error.h"

namespace metasrv::io {

// Returns what to do if `dir` cannot be a writable directory, or if the errno `code` has a known cause. Otherwise the
// result is empty.
[[nodiscard]] std::string DirectoryRemedy(const std::string& dir, int code = 0);

// Explains why a configured directory could not be used. The message names the setting and `error`, and adds a remedy
// if the cause is the file type, the owner or the file system. Accesses the disk.
[[nodiscard]] std::string ExplainDirectory(const std::string& setting, const std::string& dir, const Error& error);

}  // namespace metasrv::io
