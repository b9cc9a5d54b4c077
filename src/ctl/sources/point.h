#pragma once

#include <expected>
#include <optional>
#include <string>

#include "backup/archive/catalog.h"
#include "backup/archive/log_object.h"
#include "ctl/sources/options.h"
#include "ctl/terminal/terminal.h"

namespace metasrv::ctl {

// A time or an entry, as the operator has given it; with neither, the end of the source.
struct Point {
  archive::Target target = {};
  std::string flag = {};       // for errors; empty: --to-time or --to-index
  std::string time_text = {};  // the instant with its zone

  // A number is a log index, and all else a time (time_input.h). Without `text`: the end.
  [[nodiscard]] static std::expected<Point, std::string> Parse(const std::optional<std::string>& text, std::string flag,
                                                               const Terminal& terminal);
  // Of --to-time and --to-index.
  [[nodiscard]] static std::expected<Point, std::string> Of(const SourceOptions& source, const Terminal& terminal);

  [[nodiscard]] bool is_end() const { return !target.time && !target.index; }
  // "entry 17", "the end of the archive", or the instant with its zone.
  [[nodiscard]] std::string Text() const;
  // The last point before the entries from this one on; the first point of all if this is the end.
  [[nodiscard]] Point JustBefore() const;

  [[nodiscard]] bool IsBefore(const archive::TimedEntry& entry) const;
  [[nodiscard]] bool IsAfter(const archive::TimedEntry& entry) const;
  // False if one is a time and the other an index.
  [[nodiscard]] bool IsBefore(const Point& other) const;
};

}  // namespace metasrv::ctl
