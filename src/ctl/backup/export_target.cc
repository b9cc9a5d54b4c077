#include "ctl/backup/export_target.h"

#include <algorithm>
#include <utility>

#include "backup/file/format/parse.h"
#include "ctl/files/knobs.h"
#include "ctl/terminal/progress.h"

namespace metasrv::ctl {
namespace {

// Reads the backup file `db` into `summary`. Stops at the first key-value record, because the backup's log position is
// known by then.
CommandResult ReadSummary(const Terminal& terminal, const std::string& db, backup::Summary& summary) {
  ASSIGN_OR_RETURN(const auto lines, BackupReader::Open(terminal.files, db, terminal.in, terminal.memory));
  backup::LineParser parser;
  while (true) {
    ASSIGN_OR_RETURN(const auto text, lines->Next());
    if (!text) return {};
    const auto line = parser.Parse(*text);
    if (!line) return std::unexpected(line.error().reason);
    summary.See(line->record);
    if (std::holds_alternative<backup::KvLine>(line->record)) return {};
  }
}

}  // namespace

CommandResult ExportTarget::Open() {
  return BackupWriter::EmptiesAtOnce(terminal_.files, command_.db) ? CommandResult() : OpenWriter();
}

CommandResult ExportTarget::OpenWriter() {
  ASSIGN_OR_RETURN(writer_, BackupWriter::Open(terminal_.files, command_.db, terminal_.out));
  if (held_.empty()) return {};
  held_.pop_back();  // the writer appends the last "\n" itself
  return writer_->Write(std::exchange(held_, {}));
}

CommandResult ExportTarget::Write(const backup::Record& record, std::string_view line) {
  if (!is_decided_) {
    summary_.See(record);
    if (std::holds_alternative<backup::KvLine>(record)) RETURN_IF_ERROR(Decide());
  }
  if (writer_) return writer_->Write(line);
  held_.append(line).push_back('\n');
  return held_.size() < knobs.held_bytes_max ? CommandResult() : OpenWriter();
}

std::expected<std::uint64_t, std::string> ExportTarget::WriteAll(backup::Source source, std::uint64_t lines_estimate) {
  backup::Exporter exporter(std::move(source));
  Progress progress(terminal_);
  std::uint64_t count = 0;
  for (std::string line; exporter.Next(&line); ++count) {
    if (auto written = Write(exporter.record(), line); !written) return Failed(written.error());
    progress.Advance([&]() -> std::optional<double> {
      return static_cast<double>(count) / static_cast<double>(std::max(lines_estimate, count + 1));
    });
  }
  return count;
}

CommandResult ExportTarget::Finish() {
  if (!is_decided_) {
    if (auto allowed = Decide(); !allowed) return Failed(allowed.error());
  }
  return writer_->Finish();
}

CommandResult ExportTarget::Decide() {
  is_decided_ = true;
  if (is_unconfirmed_ && summary_.IsBlank() && !command_.allow_stale) {
    return std::unexpected("the node has no data yet: export from another node");
  }
  if (command_.raft_dir && summary_.IsBlank()) {
    terminal_.err << "WARN: '" << *command_.raft_dir << "' holds no data, and so does this backup: is the path right?"
                  << std::endl;
  }
  const bool has_left = command_.raft_dir && summary_.IsFromNonMember();
  if (has_left) {
    terminal_.err << "WARN: the node of '" << *command_.raft_dir
                  << "' is not a member of its cluster: this backup may lack acknowledged writes" << std::endl;
  }
  RETURN_IF_ERROR(CompareWithOldFile((is_unconfirmed_ || has_left) && !command_.allow_stale));
  return writer_ ? CommandResult() : OpenWriter();
}

CommandResult ExportTarget::CompareWithOldFile(bool may_be_stale) const {
  const std::string& db = command_.db;
  if (db.empty() || (summary_.HasRecords() && !may_be_stale)) return {};
  const auto info = terminal_.files.Stat(db, io::Links::kFollow);
  if (!info) return std::unexpected(info.error().detail);
  if (info->kind != io::FileKind::kFile || info->size == 0) return {};
  backup::Summary old;
  const CommandResult read = ReadSummary(terminal_, db, old);
  if (!summary_.HasRecords() && (old.HasRecords() || !read)) {
    return std::unexpected("this export has no records, and " + db +
                           (old.HasRecords() ? " has some" : " may have some (" + read.error() + ")") +
                           ". The file is unchanged. Check the source; if it is right, give --db another name");
  }
  if (may_be_stale && old.position() > summary_.position()) {
    return std::unexpected(db + " reaches entry " + ToString(*old.position()) +
                           ", and this export is older. The file is unchanged. Export from another node, give --db "
                           "another name, or add --allow-stale");
  }
  return {};
}

std::unexpected<std::string> ExportTarget::Failed(std::string error) const {
  if (writer_ && !writer_->partial_name().empty()) {
    error += "\n\nThe lines so far are in " + writer_->partial_name() + ".";
  }
  return std::unexpected(std::move(error));
}

}  // namespace metasrv::ctl
