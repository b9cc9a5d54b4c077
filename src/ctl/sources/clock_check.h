#pragma once

#include <expected>
#include <string>

#include "backup/archive/catalog.h"
#include "ctl/sources/point.h"

// A point in time means the wall clock, and entries carry the log time. The store's times of the uploads show where
// the two differ, but not which of the clocks was wrong.
namespace metasrv::ctl {

// Errors: entries that were written around `point` or before it carry later times.
[[nodiscard]] CommandResult CheckClock(const archive::Catalog& catalog, const Point& point);

// A warning if entries of `history` that carry earlier times may have been written after `point`; otherwise empty.
[[nodiscard]] std::string ClockWarning(const archive::History& history, const Point& point);

}  // namespace metasrv::ctl
