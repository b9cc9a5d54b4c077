#pragma once

#include <string>

// Backups and data directories hold Databend's credentials, so only their owner may read them. A share may ignore modes
// without an error. That fails no backup, but the operator is warned on standard error, once for each file system.
namespace metasrv::io {

// Sets a umask that takes all rights from other users. New directories are checked from then on.
void KeepNewFilesPrivate();

// Warns if other users have rights to the open file `descriptor`, which was to be private.
void WarnIfExposed(int descriptor, const std::string& path);
// Does the same for a directory that was just created, if KeepNewFilesPrivate has been called.
void WarnIfDirectoryIsExposed(const std::string& path);

}  // namespace metasrv::io
