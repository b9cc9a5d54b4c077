#pragma once

#include <string>

namespace metasrv::server {

// What to do if `dir` cannot be a writable directory, or if `reason`, the text of an error, has a known cause. Else
// empty.
[[nodiscard]] std::string DirectoryRemedy(const std::string& dir, const std::string& reason);

// Why a directory that the configuration names could not be used: the setting, `error`, and what to do when the kind of
// the file, its owner or its file system is the cause. Looks at the disk.
[[nodiscard]] std::string ExplainDirectory(const std::string& setting, const std::string& dir,
                                           const std::string& error);

}  // namespace metasrv::server
