#pragma once

#include <expected>
#include <memory>
#include <string>

#include "io/file_system.h"
#include "io/object_store.h"
#include "io/s3/client.h"
#include "io/s3/location.h"

namespace metasrv::io::s3 {

// Reads the environment, and nothing else yet. `files` is for the credentials file. Requires: CheckLocation has passed.
// A store for reading does not retry: the tools apply io/retrier.h to every kind of store (ctl/bucket).
// Errors: a variable is invalid.
[[nodiscard]] std::expected<std::unique_ptr<ObjectStore>, std::string> OpenStore(FileSystem& files,
                                                                                 const Location& location,
                                                                                 ObjectAccess access,
                                                                                 const Environment& environment,
                                                                                 const Timeouts& timeouts = {});

}  // namespace metasrv::io::s3
