#pragma once

#include <expected>
#include <string>

#include "archive/catalog.h"
#include "ctl/offline/sources/point.h"

// Detects clock skew that makes a restore to a time unreliable. The operator means wall-clock time, but entries carry
// the log time. The object store's upload times show where the two differ, but not which clock was wrong.
namespace metasrv::ctl {

// Fails if entries that were uploaded before or around `point` carry later times, so that the replay would omit them.
[[nodiscard]] CommandResult CheckClock(const archive::Catalog& catalog, const Point& point);

// Returns a warning if entries of `history` may have been written after `point` but carry earlier times. Otherwise "".
[[nodiscard]] std::string ClockWarning(const archive::History& history, const Point& point);

}  // namespace metasrv::ctl
