#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "common/time.h"

namespace metasrv::io::s3 {

// Returns the text before and after the first `separator`. If there is no separator, returns `text` and "".
[[nodiscard]] std::pair<std::string_view, std::string_view> SplitAt(std::string_view text, char separator);

// Encodes all but RFC 3986's unreserved characters and those of `kept`, as Signature Version 4 requires.
[[nodiscard]] std::string PercentEncode(std::string_view text, std::string_view kept = "");

// RFC 3339, as in 2026-12-24T13:05:00.123Z or 2026-12-24T14:05:00+01:00.
[[nodiscard]] std::optional<WallMillis> ParseTime(const std::string& text);

}  // namespace metasrv::io::s3
