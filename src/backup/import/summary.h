#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "backup/format/record.h"

namespace metasrv::backup {

// Summarizes a backup from its lines: whether it has data, how recent it is, and whether it is truncated. Export,
// verification and restore use it. Its memory does not grow with the backup.
class Summary {
 public:
  void See(const Record& record);
  // Notes the end marker of a binary backup, which proves that it is not truncated.
  void SeeEnd() { has_end_marker_ = true; }

  // Returns true if the backup has neither log nor state, like the export of an empty directory.
  [[nodiscard]] bool IsBlank() const { return !position_ && !greatest_key_ && last_seq_.value_or(0) == 0; }
  // Returns true from the first expiry entry or record on. An export has its log and its position before those.
  [[nodiscard]] bool HasSeenRows() const { return greatest_key_ || greatest_expiring_key_; }
  // Returns true if the state has records, or the log has writes that the state has not applied.
  [[nodiscard]] bool HasRecords() const { return HasSeenRows() || HasUnappliedWrites(); }
  [[nodiscard]] bool HasUnappliedWrites() const { return last_write_ > applied_; }
  // Returns what this backup has beyond `other`, as in "reaches entry 7", or "" if it has nothing. Both need only their
  // lines until HasSeenRows().
  [[nodiscard]] std::string SurplusOver(const Summary& other) const;
  // Returns true if the backup's newest membership lacks the node that the backup was taken from.
  [[nodiscard]] bool IsFromNonMember() const;

  // Returns a description of the evidence that the backup is truncated, or "" if there is none. Plain text has no end
  // marker, so a cut between two records is detected only if it loses a record that has an expiry entry.
  [[nodiscard]] std::string TruncationEvidence() const;

 private:
  void ObserveEntry(const Entry& entry);
  void ObserveState(const Record& record);
  [[nodiscard]] std::string StateTruncationEvidence() const;

  std::optional<NodeId> node_id_;
  std::optional<LogId> committed_;
  std::optional<LogId> position_;  // the newest entry in the log or the state
  std::optional<LogId> applied_;
  std::optional<LogId> last_write_;          // the newest log entry that may write records
  std::optional<LogId> last_without_nodes_;  // no entry from the cluster's first to this one registers a node
  NodeSet log_members_;
  std::optional<NodeSet> state_members_;
  NodeSet nodes_with_address_;  // the members that have a `Nodes` line
  std::optional<std::uint64_t> last_seq_;
  std::optional<std::string> greatest_key_;
  std::optional<std::string> greatest_expiring_key_;
  bool has_end_marker_ = false;
  pb::Command command_;  // reused, to keep its allocations between entries
};

}  // namespace metasrv::backup
