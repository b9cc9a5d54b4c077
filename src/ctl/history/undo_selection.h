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

  Point first = {};  // the end: from the oldest entry
  Point last = {};
  UndoFilter filter = {};
  std::optional<LogIndex> single = {};  // of `undo INDEX`
  std::string name = {};                // "entry 17", "query q", "the range 17..20"
};

// Finds the other entries of the statement that wrote one entry.
class Siblings {
 public:
  // How far from that entry they are looked for.
  static constexpr std::uint64_t kReach = 10'000;

  struct Sibling {
    EntryStamp stamp;
    std::string key;  // the first one that it changed
  };

  explicit Siblings(LogIndex index) : index_(index) {}

  // Takes each entry that has changed a revertible key, in order.
  void Add(const archive::TimedEntry& entry, const std::string& key);
  // Lines that name them, and the command that reverts all; empty: there are none.
  [[nodiscard]] std::string Text(const EntryStamp& entry) const;

 private:
  const LogIndex index_;
  std::deque<Sibling> near_;
};

}  // namespace metasrv::ctl
