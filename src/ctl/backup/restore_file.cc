#include <utility>

#include "backup/file/import/summary.h"
#include "common/escape.h"
#include "common/result.h"
#include "ctl/backup/commands.h"
#include "ctl/backup/feed.h"
#include "ctl/files/backup_file.h"

namespace metasrv::ctl {
namespace {

// Returns why the backup looks incomplete, or an empty string if it does not.
std::string WhyIncomplete(const backup::Summary& summary) {
  const std::string why = summary.TruncationEvidence();
  if (!why.empty()) return why + ": the backup may be cut short";
  return summary.IsBlank() ? "the backup holds nothing" : "";
}

class FileRestoreSource final : public RestoreSource {
 public:
  FileRestoreSource(const RestoreCommand& command, std::unique_ptr<BackupReader> lines, const Terminal& terminal)
      : command_(command), lines_(std::move(lines)), terminal_(terminal) {}

  std::string Preamble() const override { return "    From: " + lines_->name() + "\n"; }

  std::expected<backup::ImportReport, std::string> Import(ThreadedSink& sink,
                                                          const backup::NewCluster& cluster) override {
    const auto refused = [&](const std::string& error) {
      return std::unexpected(RefusedBackup(error, sink, command_.db, "All directories are"));
    };
    backup::Summary summary;
    backup::Importer importer(sink, &summary);
    const auto fed = FeedLines(*lines_, terminal_, [&](std::string_view line) { return importer.Add(line); });
    if (!fed) return refused(fed.error());
    auto report = importer.Finish(cluster, command_.bump_seq.value_or(0));
    if (!report) return refused(Printable(ToString(report.error())));
    if (!report->IsUsable()) return refused(report->lost);
    if (const std::string why = Printable(WhyIncomplete(summary)); !why.empty()) {
      if (!command_.allow_incomplete) return refused(why + ". To restore it as it is, add --allow-incomplete");
      terminal_.err << "WARN: " << why << std::endl;
    }
    // A missing final line feed is only a warning, because editors and a shell's $(...) drop it. A file that is
    // truncated within a line does not parse, so the import has already refused it.
    if (lines_->ends_within_a_line()) {
      terminal_.err << "WARN: the last line of the backup is complete but has no line feed: check that no lines are "
                       "missing after it"
                    << std::endl;
    }
    return *std::move(report);
  }

  std::vector<std::string> SourceArguments() const override {
    if (command_.db.empty()) return {};
    return {"--db", command_.db};
  }

  std::vector<std::string> OtherArguments() const override {
    std::vector<std::string> arguments;
    if (command_.bump_seq) arguments = {"--bump-seq", std::to_string(*command_.bump_seq)};
    if (command_.allow_incomplete) arguments.emplace_back("--allow-incomplete");
    return arguments;
  }

  std::string ResultText(const backup::ImportReport& report) const override {
    return command_.bump_seq ? "LastSeq: " + std::to_string(report.last_seq) + "\n" : "";
  }

  void AddResult(nlohmann::ordered_json& /*result*/) const override {}

  std::string Note() const override {
    if (command_.bump_seq) return "";
    return "if Databend wrote after this backup, restore with --bump-seq, or new tables may get the ids "
           "and directories of lost ones; table files that a vacuum has removed do not come back.";
  }

 private:
  const RestoreCommand& command_;
  const std::unique_ptr<BackupReader> lines_;
  const Terminal& terminal_;
};

}  // namespace

OpenedRestoreSource OpenFileSource(const RestoreCommand& command, const Terminal& terminal) {
  ASSIGN_OR_RETURN(auto lines, BackupReader::Open(terminal.files, command.db, terminal.in, terminal.memory));
  return std::make_unique<FileRestoreSource>(command, std::move(lines), terminal);
}

}  // namespace metasrv::ctl
