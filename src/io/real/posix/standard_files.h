#pragma once

#include <memory>

#include "io/file_system.h"

namespace metasrv::io {

// Occupies the descriptors of stdin, stdout and stderr if the parent has closed them, as `>&-` does in a shell.
// Otherwise the next opened files would get these descriptors, and printed output would be written into them. Reading
// and writing still fail, so a backup to a closed stdout is not lost silently. Requires: called first in `main`.
void ReserveClosedStandardFiles();

// Prepares stdout for a backup. If it is a regular file, this takes all rights from everybody but its owner, because a
// backup holds Databend's credentials. Returns that file if it is empty and can be written at any offset, and otherwise
// null. Whatever is written to stdout after the process has exited lands behind the file's content.
[[nodiscard]] std::unique_ptr<File> TakeStandardOutputFile();

}  // namespace metasrv::io
