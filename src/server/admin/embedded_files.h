#pragma once

#include <optional>
#include <string_view>

namespace metasrv::server {

// Returns the HTML of a file of the source tree that the program carries: the cluster page, or a page of the manual.
// `path` begins at the root of the tree. src/CMakeLists.txt lists the files.
[[nodiscard]] std::optional<std::string_view> EmbeddedFile(std::string_view path);

}  // namespace metasrv::server
