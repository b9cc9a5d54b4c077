#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "backup/file/export/exporter.h"
#include "backup/file/import/summary.h"
#include "ctl/backup/commands.h"
#include "ctl/files/backup_file.h"

namespace metasrv::ctl {

// Writes the lines of an export, and keeps it from replacing a better backup (metactl.md §4.11): an export without
// records never replaces a file that has some, and one that may be stale does not replace a newer file.
class ExportTarget {
 public:
  // Both outlive the target.
  ExportTarget(const ExportCommand& command, const Terminal& terminal) : command_(command), terminal_(terminal) {}

  // Called once, first.
  [[nodiscard]] CommandResult Open();
  // The source may lack acknowledged writes. Called before the first line.
  void MarkUnconfirmed() { is_unconfirmed_ = true; }
  // `line` is the text of `record`.
  [[nodiscard]] CommandResult Write(const backup::Record& record, std::string_view line);
  // Writes every line of `source`, and shows progress. Returns their number.
  [[nodiscard]] std::expected<std::uint64_t, std::string> WriteAll(backup::Source source, std::uint64_t lines_estimate);
  // Called once, last.
  [[nodiscard]] CommandResult Finish();

  // `error`, and where the lines so far are.
  [[nodiscard]] std::unexpected<std::string> Failed(std::string error) const;

 private:
  // Decides whether the export may replace the file, as soon as the lines so far tell.
  CommandResult Decide();
  [[nodiscard]] CommandResult CompareWithOldFile(bool may_be_stale) const;
  CommandResult OpenWriter();

  const ExportCommand& command_;
  const Terminal& terminal_;
  backup::Summary summary_;
  std::unique_ptr<BackupWriter> writer_;  // null while lines are held back
  std::string held_;                      // lines for a file that opening would empty, until the decision
  bool is_unconfirmed_ = false;
  bool is_decided_ = false;
};

}  // namespace metasrv::ctl
