#include <utility>

#include "common/result.h"
#include "ctl/offline/backup_commands/commands.h"
#include "ctl/offline/backup_commands/feed.h"
#include "ctl/offline/streams/backup_file.h"

namespace metasrv::ctl {
namespace {

class FileRestoreSource final : public RestoreSource {
 public:
  FileRestoreSource(const RestoreCommand& command, std::unique_ptr<BackupReader> lines, const Terminal& terminal)
      : command_(command), lines_(std::move(lines)), terminal_(terminal) {}

  std::string Preamble() const override { return "    From: " + lines_->name() + "\n"; }

  std::expected<backup::ImportReport, std::string> Import(ThreadedSink& sink, stores::NewContent& /*first*/,
                                                          const backup::NewCluster& cluster) override {
    const backup::SeqPlan seqs{.bump = command_.bump_seq.value_or(0), .is_raised = !command_.bump_seq};
    return ImportBackup(*lines_, sink, {cluster, seqs, command_.allow_incomplete, "All directories are"}, terminal_);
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

  std::string ResultText() const override { return ""; }

  void AddResult(nlohmann::ordered_json& /*result*/) const override {}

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
