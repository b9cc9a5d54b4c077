#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "archive/catalog.h"
#include "ctl/archive/backend.h"
#include "ctl/archive/temp_state.h"
#include "ctl/command_line.h"

namespace metasrv::ctl {

// A time or an entry, as the operator has given it; with neither, the end of the timeline.
struct Point {
  archive::Target target = {};
  std::string flag = {};  // for errors

  // A number is a log index, and all else a time (time_input.h). Without `text`: the end.
  [[nodiscard]] static std::expected<Point, std::string> Parse(const std::optional<std::string>& text,
                                                               std::string flag);
  [[nodiscard]] bool IsBefore(const archive::TimedEntry& entry) const;
  [[nodiscard]] bool IsAfter(const archive::TimedEntry& entry) const;
  // False if one is a time and the other an index.
  [[nodiscard]] bool IsBefore(const Point& other) const;
};

// The state at a point.
struct PastState {
  std::unique_ptr<TempState> state;
  WallMillis now;  // a record that expires before this is absent
};

// The past of a cluster: an archive, or a backup file as far as its log reaches. Errors are texts for the operator.
class Timeline {
 public:
  // Each member may be empty.
  struct Observer {
    archive::ScratchState::OnApplied on_applied = {};
    // An entry that is older than every state of the timeline, so that its effects are unknown.
    std::function<void(const archive::TimedEntry&)> on_unreplayable = {};
  };

  // The arguments outlive the result.
  [[nodiscard]] static std::expected<std::unique_ptr<Timeline>, std::string> Open(const TimelineSource& source,
                                                                                  const ArchiveBackend& backend,
                                                                                  const Terminal& terminal);
  virtual ~Timeline() = default;

  // Chooses the contiguous part that holds `point`, and names it on standard error. A time after the end means the end.
  [[nodiscard]] virtual std::expected<void, std::string> Select(const Point& point) = 0;
  // Errors: the selected part has no state at `point`. Requires: Select(point).
  [[nodiscard]] virtual std::expected<void, std::string> CheckHasState(const Point& point) const = 0;
  // Replays the selected part up to `until`, from the newest state at or before `base`, or else from the oldest one.
  [[nodiscard]] virtual std::expected<std::unique_ptr<TempState>, std::string> Replay(const Point& base,
                                                                                      const Point& until,
                                                                                      const Observer& observer) = 0;

  [[nodiscard]] std::expected<PastState, std::string> StateAt(const Point& point);
};

// The implementations, for Timeline::Open.
[[nodiscard]] std::expected<std::unique_ptr<Timeline>, std::string> OpenArchiveTimeline(const ArchiveSource& source,
                                                                                        const ArchiveBackend& backend,
                                                                                        const Terminal& terminal);
[[nodiscard]] std::expected<std::unique_ptr<Timeline>, std::string> OpenBackupTimeline(const TimelineSource& source,
                                                                                       const ArchiveBackend& backend,
                                                                                       const Terminal& terminal);

}  // namespace metasrv::ctl
