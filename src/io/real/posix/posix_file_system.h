#pragma once

#include <memory>
#include <string>

#include "io/file_system.h"

namespace metasrv::io {

// Returns the operating system's file system.
[[nodiscard]] FileSystem& PosixFileSystem();

// Returns the file of an open `descriptor`, which the result then owns. `path` names the file in errors.
[[nodiscard]] std::unique_ptr<File> AdoptFile(int descriptor, std::string path);

}  // namespace metasrv::io
