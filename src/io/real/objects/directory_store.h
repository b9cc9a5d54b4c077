#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "io/file_system.h"
#include "io/object_store.h"

namespace metasrv::io {

// The directory `root` as an object store, which several processes may share. An object is a file with the mode 0600,
// and has no modification time. Makes no call of `files` yet.
//
// kWrite: a missing root is an empty store, and the first write creates it. kRead: it is an error, and so is a write.
// `seed` names the temporary files. Requires: no other process has the same one.
[[nodiscard]] std::unique_ptr<ObjectStore> OpenDirectoryStore(FileSystem& files, std::string root, ObjectAccess access,
                                                              std::uint64_t seed);

}  // namespace metasrv::io
