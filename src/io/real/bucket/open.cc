#include "io/real/bucket/open.h"

#include <cstdlib>

#include "common/result.h"
#include "io/directory_store.h"
#include "io/real/bucket/url.h"
#include "io/real/s3/s3_store.h"

namespace metasrv::io {
namespace {

std::string EnvironmentVariable(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

}  // namespace

std::expected<std::unique_ptr<ObjectStore>, std::string> OpenObjectStore(std::string_view url, FileSystem& files,
                                                                         ObjectAccess access) {
  ASSIGN_OR_RETURN(const auto location, ParseObjectUrl(url));
  if (const auto* directory = std::get_if<DirectoryLocation>(&location)) {
    return OpenDirectoryStore(files, directory->path, access, s3::RandomNumber());
  }
  return s3::OpenStore(files, std::get<s3::Location>(location), access, EnvironmentVariable);
}

}  // namespace metasrv::io
