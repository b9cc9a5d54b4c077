#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "backup/file/import/import.h"

namespace metasrv::backup {

// What the lines of a backup show about it as a whole: whether it has data, how recent it is, and whether its end is
// missing. Its memory does not grow with the backup.
class Summary final : public LineObserver {
 public:
  void See(std::uint64_t /*number*/, const Line& line) override { See(line.record); }
  void See(const Record& record);

  // It has neither log nor state, as the export of an empty directory.
  [[nodiscard]] bool IsBlank() const { return !position_ && !greatest_key_ && last_seq_.value_or(0) == 0; }
  // The state has records, or the log has writes that the state lacks.
  [[nodiscard]] bool HasRecords() const { return greatest_key_ || last_write_ > applied_; }
  // The newest entry in log or state.
  [[nodiscard]] const std::optional<LogId>& position() const { return position_; }
  // Its newest membership lacks the node that it is from.
  [[nodiscard]] bool IsOfNonMember() const;

  // Evidence that the end of the backup is missing; empty: none. Plain text has no end mark, so a cut between two
  // records leaves evidence only if a record that expires is lost.
  [[nodiscard]] std::string WhyCutShort() const;

 private:
  void SeeEntry(const Entry& entry);
  void SeeState(const Record& record);
  [[nodiscard]] std::string WhatTheStateLacks() const;

  std::optional<NodeId> node_id_;
  std::optional<LogId> committed_;
  std::optional<LogId> position_;
  std::optional<LogId> applied_;
  std::optional<LogId> last_write_;  // of the entries that may write records
  NodeSet log_members_;
  std::optional<NodeSet> state_members_;
  NodeSet addressed_;  // the members that have a Nodes line
  std::optional<std::uint64_t> last_seq_;
  std::optional<std::string> greatest_key_;
  std::optional<std::string> greatest_expiring_key_;
  pb::Command command_;  // keeps its memory between entries
};

}  // namespace metasrv::backup
