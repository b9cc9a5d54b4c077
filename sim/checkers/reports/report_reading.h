#pragma once

#include <cstddef>
#include <nlohmann/json.hpp>
#include <string>

// These functions parse responses of the admin port into JSON objects, and add derived members that a checker can
// predict. The member "unpredictable" holds the JSON pointers of the values that the checker must skip in this
// response.
namespace metasrv::sim {

inline constexpr std::size_t kTopRowsMax = 20;

// Parses the status page, and adds "log_adds_up": whether the sizes and counts of the log's files agree with their
// totals.
[[nodiscard]] nlohmann::json ReadStatus(const std::string& text);
// Parses the metrics page into one member per sample, named with its labels. "malformed" holds the first line that
// violates OpenMetrics, if any.
[[nodiscard]] nlohmann::json ReadMetrics(const std::string& text);
// Parses the `top` page, and adds "sums": the total calls and errors of each table.
[[nodiscard]] nlohmann::json ReadTop(const std::string& text);
// Parses the cluster overview, and adds "by_id" (the members), "said" (for each id, the texts of the findings about
// that member) and "quorum" (the text of the finding about the quorum).
[[nodiscard]] nlohmann::json ReadOverview(const std::string& text);

}  // namespace metasrv::sim
