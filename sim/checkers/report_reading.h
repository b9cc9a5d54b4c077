#pragma once

#include <cstddef>
#include <nlohmann/json.hpp>
#include <string>

// The answers of the admin port as JSON objects, with derived members that a checker can predict. The member
// "unpredictable" has the JSON pointers of values that it cannot predict in this answer.
namespace metasrv::sim {

inline constexpr std::size_t kTopRowsMax = 20;

// Adds "log_adds_up".
[[nodiscard]] nlohmann::json ReadStatus(const std::string& text);
// Each sample by its name and labels, and under "malformed" the first line that breaks OpenMetrics, if any.
[[nodiscard]] nlohmann::json ReadMetrics(const std::string& text);
// Adds "sums": for each table the sum of its counts and errors.
[[nodiscard]] nlohmann::json ReadTop(const std::string& text);
// Adds "by_id", the members; "said", for each id the first words of the findings about it; and "quorum", the finding.
[[nodiscard]] nlohmann::json ReadOverview(const std::string& text);

}  // namespace metasrv::sim
