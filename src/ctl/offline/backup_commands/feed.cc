#include "ctl/offline/backup_commands/feed.h"

#include <utility>

#include "common/escape.h"
#include "common/result.h"
#include "common/terminal_text.h"
#include "ctl/offline/streams/line_pipeline.h"
#include "ctl/offline/streams/part_pipeline.h"
#include "ctl/offline/terminal/progress.h"

namespace metasrv::ctl {
namespace {

constexpr const char* kRemedy = ". Correct the backup or use another one";
constexpr const char* kWaiver = ". `import` and `restore` take what it has with --allow-incomplete";

std::string AnomalyText(const backup::Anomaly& anomaly) {
  return Printable(anomaly.text) + (anomaly.line == 0 ? "" : " (line " + std::to_string(anomaly.line) + ")");
}

std::string WithRemedy(const backup::ImportError& error) {
  return Printable(ToString(error)) + (error.is_unknown ? "" : kRemedy);
}

bool IsMalformed(std::string_view line) {
  const auto parsed = backup::LineParser().Parse(line);
  return !parsed && !parsed.error().is_unknown;
}

}  // namespace

CommandResult FeedLines(BackupReader& lines, backup::Verifier& verifier, bool allows_incomplete,
                        const Terminal& terminal) {
  const auto take = [&verifier](backup::Item&& item) {
    return verifier.AddItem(std::move(item)).transform_error(WithRemedy);
  };
  ASSIGN_OR_RETURN(PartReader* const parts, lines.Parts());
  if (parts != nullptr) return FeedParts(lines, *parts, terminal, take);
  if (allows_incomplete) lines.AcceptUnfinished();
  LinePipeline pipeline(terminal.workers, [&take](ParsedLine&& parsed) { return take(std::move(parsed.line)); });
  for (Progress progress(terminal);; progress.Advance([&lines] { return lines.share_read(); })) {
    const auto line = lines.Next();
    const bool is_partial = line && *line && lines.ends_within_a_line() && IsMalformed(**line);
    if (line && *line && !is_partial) {
      RETURN_IF_ERROR(pipeline.Add(progress.lines() + 1, **line));
      continue;
    }
    RETURN_IF_ERROR(pipeline.Drain());
    if (!line) return std::unexpected(line.error());
    if (!is_partial) break;
    if (allows_incomplete) {
      terminal.err << "WARN: the last line of the backup is incomplete, and was left out" << std::endl;
      return {};
    }
    const std::string reason = Printable(ToString(verifier.Add(**line).error()));
    return std::unexpected("the backup is cut short within its last line: " + reason + kRemedy + kWaiver);
  }
  // Editors and a shell's $(...) drop the last line feed, and no interrupted export ends there.
  if (lines.ends_within_a_line()) {
    terminal.err << "WARN: the last line of the backup is complete but has no line feed: check that no lines are "
                    "missing after it"
                 << std::endl;
  }
  return {};
}

CommandResult JudgeBackup(const backup::VerifyReport& report, bool allows_incomplete, const Terminal& terminal) {
  for (const backup::Anomaly& warning : report.warnings) PrintOneLine(terminal.err, "WARN: " + AnomalyText(warning));
  for (const backup::Anomaly& finding : report.findings) PrintOneLine(terminal.err, "finding: " + AnomalyText(finding));
  const std::uint64_t unnamed = report.findings_total - report.findings.size();
  if (unnamed > 0) terminal.err << "finding: and " << unnamed << " more\n";
  const bool can_start = report.import.IsUsable();
  if (report.findings.empty() || (allows_incomplete && can_start)) return {};
  return std::unexpected(AnomalyText(report.findings.front()) + kRemedy + (can_start ? kWaiver : ""));
}

std::expected<backup::ImportReport, std::string> ImportBackup(BackupReader& lines, ThreadedSink& sink,
                                                              const BackupImport& import, const Terminal& terminal) {
  const auto refused = [&](const std::string& error) {
    const auto written = sink.Drain();
    return std::unexpected((written ? error : written.error()) + "\n\n" + import.untouched + " as before.");
  };
  backup::Verifier verifier(sink);
  if (auto fed = FeedLines(lines, verifier, import.allows_incomplete, terminal); !fed) return refused(fed.error());
  auto report = verifier.Finish(import.cluster, import.seqs);
  if (!report) return refused(WithRemedy(report.error()));
  if (auto accepted = JudgeBackup(*report, import.allows_incomplete, terminal); !accepted)
    return refused(accepted.error());
  return std::move(report->import);
}

}  // namespace metasrv::ctl
