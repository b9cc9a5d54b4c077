#pragma once

#include <expected>
#include <memory>
#include <string>
#include <string_view>

#include "io/file_system.h"
#include "io/object_store.h"

namespace metasrv::io {

// The store at `url`. Touches neither the network nor a disk: a missing directory, bucket or credential is an error of
// the first call. `files` must outlive the store, and the store its uploads.
// Errors: the cause and the remedy. They do not repeat the URL, which may hold a secret.
[[nodiscard]] std::expected<std::unique_ptr<ObjectStore>, std::string> OpenObjectStore(std::string_view url,
                                                                                       FileSystem& files,
                                                                                       ObjectAccess access);

}  // namespace metasrv::io
