#pragma once

#include <expected>
#include <memory>
#include <string>

#include "io/file_system.h"
#include "io/object_store.h"
#include "io/real/s3/client.h"
#include "io/real/s3/location.h"

namespace metasrv::io::s3 {

// Opens an S3 bucket. This reads only the environment; the credentials file is read later, through `files`. A read-only
// store does not retry, because the tools apply io/retrier.h to every kind of store (ctl/cli/tool_store).
// Requires: CheckLocation has passed. Errors: an environment variable is invalid.
[[nodiscard]] std::expected<std::unique_ptr<ObjectStore>, std::string> OpenStore(FileSystem& files,
                                                                                 const Location& location,
                                                                                 ObjectAccess access,
                                                                                 const Environment& environment,
                                                                                 const Timeouts& timeouts = {});

}  // namespace metasrv::io::s3
