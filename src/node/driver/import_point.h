#pragma once

#include <cstddef>
#include <optional>
#include <set>

#include "consensus/types.h"
#include "sm/store.h"

namespace metasrv::node {

// Finds the *import point* during recovery: the entry at which an import turned a backup into a new cluster. It is a
// membership entry, followed by one AddNode command without a time for each member (export-format.md §12.2). All
// releases and upstream write this pattern, and an export preserves it.
class ImportPoint {
 public:
  // `applied_end` is the number of entries that the recovered state has applied.
  explicit ImportPoint(LogIndex applied_end) : applied_end_(applied_end) {}

  // Takes the next entry of the stored log.
  void Add(const Entry& entry);

  // Returns the membership entry of the newest import point, if the log has one.
  [[nodiscard]] const std::optional<LogId>& entry() const { return found_; }
  // Returns the index before which all entries came with an import (Recovered::imported_end).
  [[nodiscard]] LogIndex imported_end() const;
  // Returns a batch that deletes the former cluster's members from the node table. A node has such records if an older
  // version replayed the entries before entry().
  [[nodiscard]] sm::WriteBatch FormerMembers(const sm::Reader& state) const;

 private:
  void Match(const Entry& entry);

  const LogIndex applied_end_;
  bool begins_with_import_ = false;  // entry 0 is not the bootstrap of a cluster of this program
  std::optional<Entry> candidate_;   // a membership entry that may be an import point
  std::size_t records_ = 0;          // the number of matching AddNode commands after `candidate_`
  std::optional<LogId> found_;
  std::optional<LogId> last_applied_;  // the id that the log has for the last applied entry
  std::set<NodeId> own_nodes_;         // the members at `found_`, and the nodes that applied entries have added since
};

// Returns `entry` as the state machine must apply it. Entries before `import_point` lose their changes to the
// membership and to the node table, because those refer to the former cluster.
[[nodiscard]] Entry AsApplied(Entry entry, const std::optional<LogId>& import_point);

}  // namespace metasrv::node
