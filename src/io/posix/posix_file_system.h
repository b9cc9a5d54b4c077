#pragma once

#include "io/file_system.h"

namespace metasrv::io {

// Returns the operating system's file system.
[[nodiscard]] FileSystem& PosixFileSystem();

}  // namespace metasrv::io
