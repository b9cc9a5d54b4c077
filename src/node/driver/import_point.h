#pragma once

#include <cstddef>
#include <optional>
#include <set>

#include "consensus/types.h"
#include "sm/store.h"

namespace metasrv::node {

// Finds the entry at which an import has made a new cluster of a backup: a membership, followed by a record without a
// time for each member (export-format.md §12.2). All releases and upstream write this form, and an export keeps it.
class ImportPoint {
 public:
  // `applied_end`: of the state.
  explicit ImportPoint(LogIndex applied_end) : applied_end_(applied_end) {}

  // Takes the next entry of the stored log.
  void Add(const Entry& entry);

  // The newest such membership.
  [[nodiscard]] const std::optional<LogId>& entry() const { return found_; }
  // As Recovered::imported_end.
  [[nodiscard]] LogIndex imported_end() const;
  // Deletes the records of former members, which a node of a release has if it replayed the entries before entry().
  [[nodiscard]] sm::WriteBatch FormerMembers(const sm::Reader& state) const;

 private:
  void Match(const Entry& entry);

  const LogIndex applied_end_;
  bool begins_with_import_ = false;  // entry 0 is not the bootstrap of a cluster of this program
  std::optional<Entry> candidate_;
  std::size_t records_ = 0;  // after the candidate
  std::optional<LogId> found_;
  std::optional<LogId> last_applied_;  // as the log has it
  std::set<NodeId> own_nodes_;         // the members at `found_`, and the nodes that applied entries have added since
};

// What the state machine applies for `entry`: before `import_point`, no change of members or of the node table.
[[nodiscard]] Entry AsApplied(Entry entry, const std::optional<LogId>& import_point);

}  // namespace metasrv::node
