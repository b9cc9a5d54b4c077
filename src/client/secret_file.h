#pragma once

#include <expected>
#include <string>

#include "client/read_file.h"

namespace metasrv::client {

// The content of a file without one line end at its end. Errors: the system's.
[[nodiscard]] inline std::expected<std::string, std::error_code> ReadSecretFile(const std::string& path) {
  auto text = ReadFile(path);
  if (text && text->ends_with('\n')) text->resize(text->size() - (text->ends_with("\r\n") ? 2 : 1));
  return text;
}

}  // namespace metasrv::client
