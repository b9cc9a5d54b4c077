#pragma once

#include "io/file_system.h"

namespace metasrv::io {

// The file system of the operating system.
[[nodiscard]] FileSystem& PosixFileSystem();

}  // namespace metasrv::io
