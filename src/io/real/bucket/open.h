#pragma once

#include <expected>
#include <memory>
#include <string>
#include <string_view>

#include "io/file_system.h"
#include "io/object_store.h"

namespace metasrv::io {

// Opens the store at `url` without touching the network or a disk, so a missing directory, bucket or credential fails
// only the first call. `files` must outlive the store, and the store must outlive its uploads.
// Errors: the cause and the remedy. They do not repeat the URL, which may hold a secret.
[[nodiscard]] std::expected<std::unique_ptr<ObjectStore>, std::string> OpenObjectStore(std::string_view url,
                                                                                       FileSystem& files,
                                                                                       ObjectAccess access);

}  // namespace metasrv::io
