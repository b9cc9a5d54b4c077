#pragma once

#include <expected>
#include <optional>
#include <string>

#include "archive/catalog.h"
#include "archive/log_object.h"
#include "ctl/offline/sources/options.h"
#include "ctl/offline/terminal/terminal.h"
#include "restore/replay.h"

namespace metasrv::ctl {

// A position in a cluster's past, as the operator gave it: a time or a log index. With neither, it is the source's end.
struct Point {
  archive::Target target = {};
  // The option that gave this point, for messages. It is empty for --to-time and --to-index, which name the target of a
  // restore or an export.
  std::string flag = {};
  std::string time_text = {};  // the time as text, with its zone

  // Parses a number as a log index, and anything else as a time (time_input.h). Without `text`, returns the end.
  [[nodiscard]] static std::expected<Point, std::string> Parse(const std::optional<std::string>& text, std::string flag,
                                                               const Terminal& terminal);
  // Returns the point that --to-time or --to-index names.
  [[nodiscard]] static std::expected<Point, std::string> Of(const SourceOptions& source, const Terminal& terminal);

  [[nodiscard]] bool is_end() const { return !target.time && !target.index; }
  // Returns "entry 17", "the end of the archive", or the time with its zone.
  [[nodiscard]] std::string Text() const;
  // Returns the time that decides which records of `state`, the state at this point, have expired.
  [[nodiscard]] WallMillis TimeIn(const restore::Replayed& state) const { return target.time.value_or(state.time); }
  // Returns the point one entry or one millisecond earlier. For a point with neither an index nor a time, returns entry
  // 0, because a range without a start begins there.
  [[nodiscard]] Point JustBefore() const;

  [[nodiscard]] bool IsBefore(const archive::TimedEntry& entry) const;
  [[nodiscard]] bool IsAfter(const archive::TimedEntry& entry) const;
  [[nodiscard]] bool IsBefore(const restore::Replayed& state) const;
  // Returns false if one point is a time and the other an index.
  [[nodiscard]] bool IsBefore(const Point& other) const;
};

}  // namespace metasrv::ctl
