#include "ctl/sources/clock_check.h"

#include <algorithm>
#include <iterator>

#include "ctl/terminal/archive_texts.h"

namespace metasrv::ctl {

namespace {

// The store's clock may differ by this much, and S3 tells whole seconds.
constexpr std::uint64_t kClocksAgreeMillis = 5'000;
// An entry is normally uploaded within this time.
constexpr std::uint64_t kUploadDelayMillis = 60'000;

bool IsMoreThan(std::uint64_t millis, WallMillis later, WallMillis earlier) {
  return later > earlier && later.value() - earlier.value() > millis;
}

// The entry at which the uploads had arrived at `time`, as a remedy.
std::string IndexRemedy(const archive::History& history, WallMillis time) {
  const auto later = std::ranges::find_if(history.uploads, [time](const auto& one) { return one.stored_at > time; });
  const std::string reached = later == history.uploads.begin()
                                  ? ""
                                  : "; by the store's clock, the archive ended at entry " +
                                        std::to_string(std::prev(later)->last.index.value()) + " then";
  return "Name a log index instead, which `history` lists" + reached;
}

}  // namespace

CommandResult CheckClock(const archive::Catalog& catalog, const Point& point) {
  if (!point.target.time) return {};
  const WallMillis time = *point.target.time;
  const auto is_misdated = [time](const archive::Upload& upload) {
    return IsMoreThan(kClocksAgreeMillis, upload.last.time, upload.stored_at) && time < upload.last.time &&
           !IsMoreThan(kUploadDelayMillis, upload.stored_at, time);
  };
  for (const archive::History& history : catalog.histories) {
    if (point.target.history && *point.target.history != history.id.tag) continue;
    const auto misdated = std::ranges::find_if(history.uploads, is_misdated);
    if (misdated == history.uploads.end()) continue;
    return std::unexpected(point.Text() + " cannot be found in history " + ShortName(history.id) +
                           ", because the cluster's clock was ahead: " + PointText(misdated->last) + " was stored at " +
                           TimeText(misdated->stored_at) + ". " + IndexRemedy(history, time));
  }
  return {};
}

std::string ClockWarning(const archive::History& history, const Point& point) {
  if (!point.target.time) return {};
  const WallMillis time = *point.target.time;
  const auto is_late = [](const archive::Upload& upload) {
    return upload.last.time != WallMillis() && IsMoreThan(kUploadDelayMillis, upload.stored_at, upload.last.time);
  };
  const auto late = std::ranges::find_if(history.uploads, [&](const archive::Upload& upload) {
    return is_late(upload) && upload.last.time <= time && time < upload.stored_at;
  });
  // All objects of a copied archive are late.
  if (late == history.uploads.end() || std::ranges::all_of(history.uploads, is_late)) return {};
  return "WARN: " + PointText(late->last) + " was stored only at " + TimeText(late->stored_at) +
         ". If the cluster's clock was behind, the result has writes from after the time that you gave\n";
}

}  // namespace metasrv::ctl
