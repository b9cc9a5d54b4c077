#pragma once

#include <deque>
#include <expected>
#include <optional>
#include <string>

#include "ctl/history/commands.h"
#include "ctl/history/report.h"
#include "ctl/sources/point.h"

namespace metasrv::ctl {

// The entries that an undo reverts.
struct UndoSelection {
  [[nodiscard]] static std::expected<UndoSelection, std::string> Of(const UndoCommand& command,
                                                                    const Terminal& terminal);

  [[nodiscard]] bool Matches(const archive::TimedEntry& entry) const;

  Point first = {};  // if unset (Point::is_end), the range starts at the oldest entry
  Point last = {};
  UndoFilter filter = {};
  std::optional<LogIndex> single = {};  // set only for `undo INDEX`
  std::string name = {};                // for messages: "entry 17", "query q", "the range 17..20"
};

// Finds the siblings of a log entry: the other entries that the same SQL statement has written.
class Siblings {
 public:
  // Siblings are searched for within this many entries on either side.
  static constexpr std::uint64_t kSearchDistance = 10'000;

  struct Sibling {
    EntryStamp stamp;
    std::string key;  // the first key that the sibling changed
  };

  explicit Siblings(LogIndex index) : index_(index) {}

  // Must be called, in log order, for each entry that has changed a revertible key.
  void Add(const archive::TimedEntry& entry, const std::string& key);
  // Returns lines that list the siblings of `entry` and the command that reverts them all, or "" if there are none.
  [[nodiscard]] std::string Text(const EntryStamp& entry) const;

 private:
  const LogIndex index_;
  std::deque<Sibling> candidates_;
};

}  // namespace metasrv::ctl
