#pragma once

#include <list>
#include <string>

// The directories that this process must remove if it ends without running its destructors (posix/exhaustion.h).
// Thread-safe.
namespace metasrv::io {

void AddTemporaryPath(const std::string& path);
// Must be called before the directory's content becomes permanent.
void ForgetTemporaryPath(const std::string& path);

// Returns the paths without allocating. The functions above block for ever afterwards, so that no other thread makes a
// directory permanent while the caller removes it.
[[nodiscard]] const std::list<std::string>& FreezeTemporaryPaths();

}  // namespace metasrv::io
