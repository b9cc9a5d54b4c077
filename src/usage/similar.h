#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace metasrv::usage {

// The candidate that is most like `name`. Requires: there is one.
[[nodiscard]] std::string Nearest(std::string_view name, const std::vector<std::string>& candidates);
// That, if `name` could be a misspelling of it.
[[nodiscard]] std::optional<std::string> LikelyMeant(std::string_view name, const std::vector<std::string>& candidates);

}  // namespace metasrv::usage
