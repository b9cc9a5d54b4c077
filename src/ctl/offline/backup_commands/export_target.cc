#include "ctl/offline/backup_commands/export_target.h"

#include <algorithm>
#include <utility>

#include "backup/format/encode.h"
#include "backup/format/parse.h"
#include "backup/format/state_row.h"
#include "common/escape.h"
#include "common/parse.h"
#include "common/terminal_text.h"
#include "ctl/offline/streams/backup_file.h"
#include "ctl/offline/streams/knobs.h"
#include "ctl/offline/terminal/progress.h"

namespace metasrv::ctl {
namespace {

// Reads the backup file `db` into `summary`. Stops at the first row of the state, because the backup's log position is
// known by then. The partial last line of an interrupted export is no error.
CommandResult ReadSummary(const Terminal& terminal, const std::string& db, backup::Summary& summary) {
  ASSIGN_OR_RETURN(const auto lines, BackupReader::Open(terminal.files, db, terminal.in, terminal.memory));
  lines->AcceptUnfinished();
  backup::LineParser parser(json::UnknownMembers::kIgnore);
  for (bool is_first = true;; is_first = false) {
    ASSIGN_OR_RETURN(const auto text, lines->Next());
    if (!text) return {};
    const auto line = parser.Parse(*text);
    if (!line) return lines->ends_within_a_line() && !is_first ? CommandResult() : std::unexpected(line.error().reason);
    summary.See(line->record);
    if (summary.HasSeenRows()) return {};
  }
}

std::expected<backup::Record, std::string> FirstRecordOf(const pb::BackupPart& part) {
  backup::LineParser parser;
  backup::Item item = backup::ParsePart(part, parser);
  if (auto* line = std::get_if<std::expected<backup::Line, json::ParseError>>(&item)) {
    if (!*line) return std::unexpected(line->error().reason);
    return std::move((*line)->record);
  }
  const auto& [batch, old_expiries] = std::get<backup::RowBlock>(item);
  if (batch.rows.empty()) return std::unexpected("a block of rows is empty");
  backup::Record record;
  const auto read = backup::ReadRow(batch.rows.front().first, batch.rows.front().second, old_expiries, record);
  if (!read) return std::unexpected(read.error().reason);
  return record;
}

}  // namespace

CommandResult ExportTarget::Open() {
  if (command_.json && command_.db.empty())
    return std::unexpected("--output json needs --db: without it the backup goes to standard output");
  ASSIGN_OR_RETURN(writer_, BackupWriter::Open(terminal_, command_.db, BackupWriter::OldFile::kMustStay));
  return {};
}

CommandResult ExportTarget::Write(const backup::Record& record, std::string_view line) {
  if (needs_records()) RETURN_IF_ERROR(See(record));
  return Write(line);
}

CommandResult ExportTarget::Write(pb::BackupPart part) {
  if (needs_records()) {
    ASSIGN_OR_RETURN(const backup::Record first, FirstRecordOf(part));
    RETURN_IF_ERROR(See(first));
  }
  if (part.has_line()) return Write(part.line());
  ASSIGN_OR_RETURN(const std::uint64_t count, writer_->Write(std::move(part)));
  lines_ += count;
  return {};
}

CommandResult ExportTarget::See(const backup::Record& record) {
  summary_.See(record);
  return summary_.HasSeenRows() ? Decide() : CommandResult();
}

CommandResult ExportTarget::Write(std::string_view line) {
  ++lines_;
  if (writer_) return writer_->Write(line);
  held_.append(line).push_back('\n');
  return held_.size() < knobs.held_bytes_max ? CommandResult() : Decide();
}

std::expected<std::uint64_t, std::string> ExportTarget::WriteAll(backup::Source source, std::uint64_t lines_estimate) {
  Progress progress(terminal_);
  const auto done = [&] {
    return std::optional(static_cast<double>(lines_) / static_cast<double>(std::max(lines_estimate, lines_ + 1)));
  };
  if (BackupWriter::IsBinary(command_.db)) {
    for (pb::BackupPart& part : backup::ExportParts(std::move(source))) {
      if (const auto written = Write(std::move(part)); !written) return Failed(written.error());
      progress.Advance(done, lines_ - progress.lines());
    }
    return lines_;
  }
  for (std::string line; const backup::Record& record : backup::ExportRecords(std::move(source))) {
    line.clear();
    backup::AppendLine(record, &line);
    if (const auto written = Write(record, line); !written) return Failed(written.error());
    progress.Advance(done, lines_ - progress.lines());
  }
  return lines_;
}

CommandResult ExportTarget::Finish() {
  if (!is_decided_) {
    if (auto allowed = Decide(); !allowed) return Failed(allowed.error());
  }
  return writer_->Finish([this] { return KeepOldFile(); });
}

void ExportTarget::ReportJson() const {
  if (command_.json) terminal_.out << R"({"records":)" << lines_ << "}\n";
}

CommandResult ExportTarget::Decide() {
  is_decided_ = true;
  if (summary_.IsBlank() && !command_.allow_stale) {
    return std::unexpected(
        "the node has no data: check the source, or export another node. --allow-stale writes an empty backup");
  }
  if (command_.raft_dir && summary_.IsFromNonMember()) {
    const std::string doubt = "the node of '" + *command_.raft_dir +
                              "' is not a member of its cluster: this backup may lack acknowledged writes";
    if (requires_member_)
      return std::unexpected(doubt + ". Export a member, or add --allow-stale to take what this directory has");
    PrintOneLine(terminal_.err, "WARN: " + doubt);
  }
  ASSIGN_OR_RETURN(surplus_, SurplusOfOldFile());
  if (writer_) return {};
  RETURN_IF_ERROR(KeepOldFile());
  ASSIGN_OR_RETURN(writer_, BackupWriter::Open(terminal_, command_.db));
  const std::string held = std::exchange(held_, {});
  for (std::string_view rest = held; !rest.empty();) RETURN_IF_ERROR(writer_->Write(TakeUntil(rest, '\n')));
  return {};
}

std::expected<std::string, std::string> ExportTarget::SurplusOfOldFile() const {
  if (command_.db.empty()) return "";
  const auto info = terminal_.files.Stat(command_.db, io::Links::kFollow);
  if (!info) return std::unexpected(info.error().detail);
  if (info->kind != io::FileKind::kFile || info->size == 0) return "";
  backup::Summary old;
  if (const auto read = ReadSummary(terminal_, command_.db, old); !read)
    return "cannot be read (" + Printable(read.error()) + ")";
  return old.SurplusOver(summary_);
}

CommandResult ExportTarget::KeepOldFile() const {
  if (surplus_.empty()) return {};
  const std::string why = command_.db + " " + surplus_;
  const auto kept = BackupWriter::SetAside(terminal_, command_.db);
  if (!kept) {
    return std::unexpected(why + ", so it must be kept, but " + kept.error() +
                           ". Check the source; if it is right, give --db another name");
  }
  PrintOneLine(terminal_.err, "WARN: " + why + ", so it is kept as " + *kept + ". Check that the source is right");
  return {};
}

std::unexpected<std::string> ExportTarget::Failed(std::string error) const {
  if (writer_ && !writer_->partial_name().empty()) {
    error += "\n\nThe lines so far are in " + writer_->partial_name() + ".";
  }
  return std::unexpected(std::move(error));
}

}  // namespace metasrv::ctl
