#include "ctl/offline/sources/clock_check.h"

#include <algorithm>
#include <iterator>

#include "ctl/offline/terminal/archive_texts.h"

namespace metasrv::ctl {

namespace {

using archive::EntryTiming;

EntryTiming TimingOf(const archive::Upload& upload) { return archive::TimingOf(upload.last.time, upload.stored_at); }

// Returns the upload that bounds the start of the entries in `upload`: the previous upload if `upload` is a merged
// object.
const archive::Upload& StartOf(const archive::Upload& upload, const archive::History& history) {
  return upload.is_merged && &upload != history.uploads.data() ? *std::prev(&upload) : upload;
}

// Describes the range of entries in which `time` lies, whichever of the two clocks is right.
std::string BoundsText(const archive::History& history, WallMillis time) {
  const auto& uploads = history.uploads;
  const auto may_be_later = [time](const auto& one) { return one.last.time > time || one.stored_at > time; };
  const auto is_later = [time](const auto& one) { return one.last.time > time && one.stored_at > time; };
  const auto low = std::ranges::find_if(uploads, may_be_later);
  const auto high = std::ranges::find_if(uploads, is_later);
  const LogIndex first = history.intervals.empty() ? LogIndex() : history.intervals.front().from().index;
  return "lies between entries " +
         std::to_string((low == uploads.begin() ? first : std::prev(low)->last.index).value()) + " and " +
         std::to_string((high == uploads.end() ? uploads.back() : *high).last.index.value());
}

}  // namespace

CommandResult CheckClock(const archive::Catalog& catalog, const Point& point) {
  if (!point.target.time) return {};
  const WallMillis time = *point.target.time;
  for (const archive::History& history : catalog.histories) {
    if (point.target.history && *point.target.history != history.id.tag) continue;
    // In a copied archive, the store's times are those of the copy, so a late one does not prove that an entry was
    // late.
    const bool may_be_copy = std::ranges::count(history.uploads, EntryTiming::kPlausible, TimingOf) == 0;
    const auto is_misdated = [&](const archive::Upload& upload) {
      return TimingOf(upload) == EntryTiming::kAhead && time < upload.last.time &&
             (may_be_copy || StartOf(upload, history).stored_at.value() <= time.value() + archive::kUploadDelayMillis);
    };
    const auto misdated = std::ranges::find_if(history.uploads, is_misdated);
    if (misdated == history.uploads.end()) continue;
    return std::unexpected(point.Text() + " is in doubt in history " + ShortName(history.id) + ": " +
                           PointText(misdated->last) + " was stored at " + TimeText(misdated->stored_at) +
                           ", so the cluster's clock was ahead or the store's was behind. The time " +
                           BoundsText(history, time) +
                           ". If the store's clock was wrong, add --ignore-store-clock. Otherwise name a log index, "
                           "which `history` lists");
  }
  return {};
}

std::string ClockWarning(const archive::History& history, const Point& point) {
  if (!point.target.time) return {};
  const WallMillis time = *point.target.time;
  const auto is_late = [](const archive::Upload& upload) { return TimingOf(upload) == EntryTiming::kLate; };
  const auto late = std::ranges::find_if(history.uploads, [&](const archive::Upload& upload) {
    return is_late(upload) && StartOf(upload, history).last.time <= time && time < upload.stored_at;
  });
  // If all uploads are late, the archive is probably a copy, and a warning would be wrong.
  if (late == history.uploads.end() || std::ranges::all_of(history.uploads, is_late)) return {};
  return "WARN: " + PointText(late->last) + " was stored only at " + TimeText(late->stored_at) +
         ". If the cluster's clock was behind, the result has writes from after the time that you gave, which " +
         BoundsText(history, time) + "\n";
}

}  // namespace metasrv::ctl
