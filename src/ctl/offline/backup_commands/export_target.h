#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "backup/export/exporter.h"
#include "backup/import/summary.h"
#include "ctl/offline/backup_commands/commands.h"
#include "ctl/offline/streams/backup_writer.h"

namespace metasrv::ctl {

// Writes the lines of an export. An old file that has more than the export is kept under another name (metactl.md
// §6.1).
class ExportTarget {
 public:
  // Both arguments must outlive this object.
  ExportTarget(const ExportCommand& command, const Terminal& terminal) : command_(command), terminal_(terminal) {}

  // Makes the export of a directory fail if its node is not a member, which is otherwise only a warning.
  void RequireMember() { requires_member_ = true; }
  // Must be called once, before any line is written.
  [[nodiscard]] CommandResult Open();
  // Writes one line. `line` is the serialized form of `record`.
  [[nodiscard]] CommandResult Write(const backup::Record& record, std::string_view line);
  // Requires: !needs_records().
  [[nodiscard]] CommandResult Write(std::string_view line);
  // Writes a line or rows. Requires: the backup is binary.
  [[nodiscard]] CommandResult Write(pb::BackupPart part);
  [[nodiscard]] std::uint64_t lines() const { return lines_; }
  // Returns false once the records so far have shown what the backup holds.
  [[nodiscard]] bool needs_records() const { return !is_decided_; }
  // Writes every line of `source`, and shows progress. Returns the number of lines.
  [[nodiscard]] std::expected<std::uint64_t, std::string> WriteAll(backup::Source source, std::uint64_t lines_estimate);
  // Must be called once, after the last line.
  [[nodiscard]] CommandResult Finish();
  // Prints the number of lines if the command asks for JSON.
  void ReportJson() const;

  // Returns `error`, extended by the name of the partial file that holds the lines written so far.
  [[nodiscard]] std::unexpected<std::string> Failed(std::string error) const;

 private:
  CommandResult See(const backup::Record& record);
  // Compares the export with the old file. Called at the first key-value record, when the position of the export is
  // known, or at the end if there is no such record.
  CommandResult Decide();
  // Returns what the old file has beyond this export, for the operator, or an empty string if it has nothing.
  [[nodiscard]] std::expected<std::string, std::string> SurplusOfOldFile() const;
  [[nodiscard]] CommandResult KeepOldFile() const;

  const ExportCommand& command_;
  const Terminal& terminal_;
  backup::Summary summary_;
  std::unique_ptr<BackupWriter> writer_;  // null while lines are buffered in `held_`
  // If opening the output would truncate the existing file, the lines are buffered here until Decide() has allowed
  // that.
  std::string held_;
  std::uint64_t lines_ = 0;
  bool requires_member_ = false;
  bool is_decided_ = false;
  std::string surplus_;  // the result of SurplusOfOldFile()
};

}  // namespace metasrv::ctl
