#pragma once

#include <cstddef>

namespace metasrv::io {

// Whether this process can open `count` more files under its RLIMIT_NOFILE. True also when the kernel does not tell.
// Opens nothing. Far from the limit it costs two system calls.
[[nodiscard]] bool HasFreeDescriptors(std::size_t count);

}  // namespace metasrv::io
