#include "ctl/sources/clock_check.h"

#include <algorithm>
#include <iterator>

#include "ctl/terminal/archive_texts.h"

namespace metasrv::ctl {

namespace {

using archive::Dating;

Dating DatingOf(const archive::Upload& upload) { return archive::DatingOf(upload.last.time, upload.stored_at); }

// The upload at which the entries of `upload` begin.
const archive::Upload& StartOf(const archive::Upload& upload, const archive::History& history) {
  return upload.is_merged && &upload != history.uploads.data() ? *std::prev(&upload) : upload;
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
  for (const archive::History& history : catalog.histories) {
    if (point.target.history && *point.target.history != history.id.tag) continue;
    const auto is_misdated = [&](const archive::Upload& upload) {
      return DatingOf(upload) == Dating::kAhead && time < upload.last.time &&
             StartOf(upload, history).stored_at.value() <= time.value() + archive::kUploadDelayMillis;
    };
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
  const auto is_late = [](const archive::Upload& upload) { return DatingOf(upload) == Dating::kLate; };
  const auto late = std::ranges::find_if(history.uploads, [&](const archive::Upload& upload) {
    return is_late(upload) && StartOf(upload, history).last.time <= time && time < upload.stored_at;
  });
  // All objects of a copied archive are late.
  if (late == history.uploads.end() || std::ranges::all_of(history.uploads, is_late)) return {};
  return "WARN: " + PointText(late->last) + " was stored only at " + TimeText(late->stored_at) +
         ". If the cluster's clock was behind, the result has writes from after the time that you gave\n";
}

}  // namespace metasrv::ctl
