#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <variant>

#include "io/real/s3/location.h"

namespace metasrv::io {

struct DirectoryLocation {
  std::string path;  // absolute, without a trailing slash
};
using ObjectLocation = std::variant<DirectoryLocation, s3::Location>;

// Parses the URL of an object store. An accepted URL holds no secret, and may be printed.
// Errors: the cause and the remedy, without the URL.
[[nodiscard]] std::expected<ObjectLocation, std::string> ParseObjectUrl(std::string_view url);

}  // namespace metasrv::io
