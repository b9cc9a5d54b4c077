#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <string>

#include "archive/catalog.h"

// Formats times, sizes and positions for the commands that read an archive.
namespace metasrv::ctl {

// Returns RFC 3339 in UTC, which --to-time accepts.
[[nodiscard]] std::string TimeText(WallMillis time);
// Returns a text such as "45s", "12m5s" or "3d4h".
[[nodiscard]] std::string AgeText(std::uint64_t millis);
[[nodiscard]] std::string ClusterText(ClusterId cluster);

// Returns a text such as "2026-12-24T13:05:07.123Z (entry 17)".
[[nodiscard]] std::string PointText(LogIndex index, WallMillis time);
[[nodiscard]] std::string PointText(const archive::Mark& mark);
// Returns a text such as "history 0a1b2c3d: <point> to <point>".
[[nodiscard]] std::string IntervalText(const archive::Interval& interval);

// Returns an object with "index", "time" and "time_ms". Both times are null if the time is unknown.
[[nodiscard]] nlohmann::ordered_json PointJson(LogIndex index, WallMillis time);
// Returns `json` on one line, with a final line feed.
[[nodiscard]] std::string JsonLine(const nlohmann::ordered_json& json);

}  // namespace metasrv::ctl
