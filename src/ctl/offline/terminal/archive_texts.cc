#include "ctl/offline/terminal/archive_texts.h"

#include <nlohmann/json.hpp>

#include "common/units.h"
#include "ctl/offline/terminal/backup_texts.h"
#include "ctl/offline/terminal/time_text.h"

namespace metasrv::ctl {

std::string TimeText(WallMillis time) { return UtcText(time.value()) + "Z"; }

std::string AgeText(std::uint64_t millis) {
  constexpr std::uint64_t kSecond = 1000, kMinute = 60 * kSecond, kHour = 60 * kMinute;
  const std::uint64_t precision = millis >= 24 * kHour ? kHour : millis >= kHour ? kMinute : kSecond;
  return FormatDuration(Duration::Millis(static_cast<std::int64_t>(millis - millis % precision)));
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
