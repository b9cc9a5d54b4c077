#pragma once

#include <expected>
#include <optional>
#include <set>
#include <string>

#include "ctl/history/commands.h"
#include "ctl/history/report.h"
#include "ctl/sources/point.h"

namespace metasrv::ctl {

// The entries that an undo reverts.
struct UndoSelection {
  [[nodiscard]] static std::expected<UndoSelection, std::string> Of(const UndoCommand& command,
                                                                    const Terminal& terminal);

  // Returns whether the entry is in the range and has the origin. UndoFilter::object depends on its changes.
  [[nodiscard]] bool Matches(const archive::TimedEntry& entry) const;

  Point first = {};  // if unset (Point::is_end), the range starts at the oldest entry
  Point last = {};
  UndoFilter filter = {};
  std::optional<LogIndex> single = {};  // set only for `undo INDEX`
  std::string name = {};                // for messages: "entry 17", "query q", "the range 17..20"
  std::set<LogIndex> only = {};         // unless it is empty, the other entries of the range are left out
};

}  // namespace metasrv::ctl
