#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "io/file_system.h"
#include "io/object_store.h"

namespace metasrv::io {

// Opens the directory `root` as an object store, which several processes may share. Each object is a file with the mode
// 0600. This function does not access the file system yet.
//
// The file system may lack any optional step (io/optional_steps.h). Without rename, Get by name may see the beginning
// of an object that no listing shows yet.
//
// With kWrite, a missing root is an empty store, and the first write creates it. With kRead, a missing root is an
// error, and so is every write. `seed` determines the names of temporary files. Requires: no other process uses the
// same seed.
[[nodiscard]] std::unique_ptr<ObjectStore> OpenDirectoryStore(FileSystem& files, std::string root, ObjectAccess access,
                                                              std::uint64_t seed);

}  // namespace metasrv::io
