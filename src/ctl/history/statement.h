#pragma once

#include <cstdint>
#include <deque>
#include <set>
#include <string>

#include "ctl/history/changes.h"
#include "ctl/history/report.h"
#include "sm/applied.h"

namespace metasrv::ctl {

// Finds the other log entries of the SQL statement that wrote one entry.
//
// A query id identifies a statement. A connection does not, because the sessions of a query node share their
// connections. Without a query id, entries are therefore grouped by their object: Databend creates or drops an object
// in one entry, and writes or removes its ownership in another. Any other write of the object may be another
// statement's.
class StatementFinder {
 public:
  // The search covers this many entries on either side.
  static constexpr std::uint64_t kSearchDistance = 10'000;

  explicit StatementFinder(LogIndex index) : index_(index) {}

  // Must be called for each entry, in log order.
  void Add(const archive::TimedEntry& entry, const sm::Applied& applied);

  // Returns the entry and, if it has no query id, those that are grouped with it.
  [[nodiscard]] std::set<LogIndex> Group() const;
  // Returns lines for the operator: how the group was formed, or which entries with the same query id it omits.
  [[nodiscard]] std::string Text() const;

 private:
  // The creation or the removal of an object.
  struct Event {
    std::string object;  // its main key
    bool is_creation;
    auto operator<=>(const Event&) const = default;
  };
  struct Written {
    EntryStamp stamp;
    std::string key = {};              // the first revertible key that the entry changed
    std::set<Event> events = {};       // those that the entry has caused
    std::set<Event> accompanies = {};  // those that its changes of ownership are a part of
  };
  using Position = std::deque<Written>::const_iterator;

  static void AddEvents(const KeyChange& change, Written& written);
  [[nodiscard]] static bool BelongTogether(Position main, Position ownership);
  [[nodiscard]] Position FindOwn() const;

  const LogIndex index_;
  std::deque<Written> entries_;
};

}  // namespace metasrv::ctl
