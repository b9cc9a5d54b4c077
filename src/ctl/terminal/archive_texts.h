#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <string>

#include "backup/archive/catalog.h"

// How the commands that read an archive print its parts.
namespace metasrv::ctl {

// RFC 3339 in UTC, which --to-time accepts.
[[nodiscard]] std::string TimeText(WallMillis time);
// "45s", "12m 5s", "3d 4h".
[[nodiscard]] std::string AgeText(std::uint64_t millis);
// "512 bytes", "1.5 MiB".
[[nodiscard]] std::string SizeText(std::uint64_t bytes);
[[nodiscard]] std::string ClusterText(ClusterId cluster);

// "2026-12-24T13:05:07.123Z (entry 17)".
[[nodiscard]] std::string PointText(LogIndex index, WallMillis time);
[[nodiscard]] std::string PointText(const archive::Mark& mark);
// "history 0a1b2c3d: <point> to <point>".
[[nodiscard]] std::string IntervalText(const archive::Interval& interval);

// {"index", "time", "time_ms"}; the times are null when unknown.
[[nodiscard]] nlohmann::ordered_json PointJson(LogIndex index, WallMillis time);
// One line, with its end.
[[nodiscard]] std::string JsonLine(const nlohmann::ordered_json& json);

}  // namespace metasrv::ctl
