#include "io/object_store.h"

#include <algorithm>

#include "common/escape.h"

namespace metasrv::io {

Result<void> CheckObjectName(std::string_view name) {
  const std::string framed = "/" + std::string(name) + "/";
  const bool has_control = std::ranges::any_of(name, [](char c) { return static_cast<unsigned char>(c) < ' '; });
  if (!has_control && !framed.contains("//") && !framed.contains("/.")) return {};
  return std::unexpected(Error{ErrorKind::kIo, "invalid object name '" + EscapeControls(name, LineFeeds::kEscaped) +
                                                   "': a component is empty, begins with a dot, or has a control "
                                                   "character"});
}

}  // namespace metasrv::io
