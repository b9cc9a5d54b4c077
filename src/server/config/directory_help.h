#pragma once

#include <string>

#include "io/error.h"

namespace metasrv::server {

// Returns what to do if `dir` cannot be a writable directory, or if the errno `code` has a known cause. Otherwise the
// result is empty.
[[nodiscard]] std::string DirectoryRemedy(const std::string& dir, int code = 0);

// Why a directory that the configuration names could not be used: the setting, `error`, and what to do when the kind of
// the file, its owner or its file system is the cause. Looks at the disk.
[[nodiscard]] std::string ExplainDirectory(const std::string& setting, const std::string& dir, const io::Error& error);

}  // namespace metasrv::server
