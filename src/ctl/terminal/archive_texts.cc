#include "ctl/terminal/archive_texts.h"

#include <absl/strings/str_format.h>

#include <array>
#include <nlohmann/json.hpp>

#include "ctl/terminal/backup_texts.h"
#include "ctl/terminal/time_text.h"

namespace metasrv::ctl {

std::string TimeText(WallMillis time) { return UtcText(time.value()) + "Z"; }

std::string AgeText(std::uint64_t millis) {
  const std::uint64_t seconds = millis / 1000;
  const std::uint64_t minutes = seconds / 60;
  const std::uint64_t hours = minutes / 60;
  if (hours >= 24) return std::to_string(hours / 24) + "d " + std::to_string(hours % 24) + "h";
  if (hours > 0) return std::to_string(hours) + "h " + std::to_string(minutes % 60) + "m";
  return (minutes > 0 ? std::to_string(minutes) + "m " : "") + std::to_string(seconds % 60) + "s";
}

std::string SizeText(std::uint64_t bytes) {
  if (bytes < 1024) return std::to_string(bytes) + " bytes";
  constexpr std::array<const char*, 4> kUnits = {"KiB", "MiB", "GiB", "TiB"};
  double size = static_cast<double>(bytes) / 1024;
  std::size_t unit = 0;
  for (; size >= 1024 && unit + 1 < kUnits.size(); ++unit) size /= 1024;
  return absl::StrFormat("%.1f %s", size, kUnits[unit]);
}

std::string ClusterText(ClusterId cluster) { return StateHashText(cluster.value()); }

std::string PointText(LogIndex index, WallMillis time) {
  const std::string entry = "entry " + std::to_string(index.value());
  return time == WallMillis() ? entry : TimeText(time) + " (" + entry + ")";
}

std::string PointText(const archive::Mark& mark) { return PointText(mark.index, mark.time); }

std::string IntervalText(const archive::Interval& interval) {
  return "history " + ShortName(interval.history()) + ": " + PointText(interval.from()) + " to " +
         PointText(interval.to);
}

nlohmann::ordered_json PointJson(LogIndex index, WallMillis time) {
  if (time == WallMillis()) return {{"index", index.value()}, {"time", nullptr}, {"time_ms", nullptr}};
  return {{"index", index.value()}, {"time", TimeText(time)}, {"time_ms", time.value()}};
}

std::string JsonLine(const nlohmann::ordered_json& json) {
  return json.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace) + "\n";
}

}  // namespace metasrv::ctl
