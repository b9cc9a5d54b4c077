#include "io/objects/open.h"

#include <cstdlib>

#include "common/result.h"
#include "io/objects/url.h"
#include "io/real/objects/directory_store.h"
#include "io/s3/s3_store.h"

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
