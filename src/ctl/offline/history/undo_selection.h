#pragma once

#include <expected>
#include <optional>
#include <string>

#include "ctl/offline/history/commands.h"
#include "ctl/offline/history/report.h"
#include "ctl/offline/sources/point.h"

namespace metasrv::ctl {

// The entries that an undo reverts.
struct UndoSelection {
  [[nodiscard]] static std::expected<UndoSelection, std::string> Of(const UndoCommand& command,
                                                                    const Terminal& terminal);
  // Returns the selection of the command that `history` advises.
  [[nodiscard]] static UndoSelection OfStatement(const Statement& statement);

  [[nodiscard]] bool Spans(const archive::TimedEntry& entry) const {
    return !first.IsAfter(entry) && !last.IsBefore(entry);
  }
  // Returns whether the entry has the bytes of the query id, as its origin and the record of a lock do.
  [[nodiscard]] bool MentionsQuery(const archive::TimedEntry& entry) const;
  // Returns whether the entry has the query id, the client and the login of the filter. `statement` may be null.
  [[nodiscard]] bool HasOrigin(const archive::TimedEntry& entry, const Statement* statement) const;

  Point first = {};  // if unset (Point::is_end), the range starts at the oldest entry
  Point last = {};
  UndoFilter filter = {};
  std::optional<LogIndex> single = {};  // for `undo INDEX`, an entry of the statement
  std::string name = {};                // for messages: "entry 17", "query q", "the range 17..20"
};

}  // namespace metasrv::ctl
