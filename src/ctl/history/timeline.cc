#include "ctl/history/timeline.h"

#include <utility>

#include "common/parse.h"
#include "common/result.h"
#include "ctl/archive/texts.h"
#include "ctl/time_input.h"

namespace metasrv::ctl {

std::expected<Point, std::string> Point::Parse(const std::optional<std::string>& text, std::string flag) {
  if (!text) return Point{{}, std::move(flag)};
  if (const auto index = ParseNumber(*text)) return Point{{.index = LogIndex(*index)}, std::move(flag)};
  const auto time = ParseTimeInput(*text, SystemTime(), absl::LocalTimeZone());
  if (!time) return std::unexpected(flag + ": " + time.error());
  return Point{{.time = *time}, std::move(flag)};
}

bool Point::IsBefore(const archive::TimedEntry& entry) const {
  return (target.time && *target.time < entry.time) || (target.index && *target.index < entry.entry.id.index);
}

bool Point::IsAfter(const archive::TimedEntry& entry) const {
  return (target.time && *target.time > entry.time) || (target.index && *target.index > entry.entry.id.index);
}

bool Point::IsBefore(const Point& other) const {
  return (target.time && other.target.time > target.time) || (target.index && other.target.index > target.index);
}

std::expected<std::unique_ptr<Timeline>, std::string> Timeline::Open(const TimelineSource& source,
                                                                     const ArchiveBackend& backend,
                                                                     const Terminal& terminal) {
  if (!source.db.empty()) return OpenBackupTimeline(source, backend, terminal);
  if (!source.archive.url.empty()) return OpenArchiveTimeline(source.archive, backend, terminal);
  return std::unexpected("name the source: --archive URL, as in backup.url, or --db FILE for a backup");
}

std::expected<PastState, std::string> Timeline::StateAt(const Point& point) {
  RETURN_IF_ERROR(Select(point));
  RETURN_IF_ERROR(CheckHasState(point));
  ASSIGN_OR_RETURN(auto state, Replay(point, point, {}));
  const WallMillis now = point.target.time.value_or(state->scratch().machine().log_time());
  return PastState{std::move(state), now};
}

}  // namespace metasrv::ctl
