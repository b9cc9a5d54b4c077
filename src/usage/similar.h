#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace metasrv::usage {

// Returns the candidate that is most similar to `name`. Requires: `candidates` is not empty.
[[nodiscard]] std::string Nearest(std::string_view name, const std::vector<std::string>& candidates);
// Returns the most similar candidate if `name` could be a misspelling of it, and nullopt otherwise.
[[nodiscard]] std::optional<std::string> LikelyMeant(std::string_view name, const std::vector<std::string>& candidates);

}  // namespace metasrv::usage
