#include <utility>

#include "backup/export/exporter.h"
#include "common/escape.h"
#include "common/remedy.h"
#include "common/terminal_text.h"
#include "ctl/offline/backup_commands/commands.h"
#include "ctl/offline/backup_commands/export_target.h"
#include "ctl/offline/sources/data_directory.h"
#include "ctl/offline/terminal/backup_texts.h"
#include "sm/mem_store.h"
#include "sm/read.h"
#include "sm/row_codec.h"

namespace metasrv::ctl {
namespace {

// Passes log entries through, and warns of each entry whose command cannot be parsed and so cannot be exported.
class CheckedEntries final : public io::EntryCursor {
 public:
  CheckedEntries(std::unique_ptr<io::EntryCursor> entries, const Terminal& terminal)
      : entries_(std::move(entries)), terminal_(terminal) {}

  std::optional<Entry> Next() override {
    auto entry = entries_->Next();
    if (entry && entry->kind == EntryKind::kNormal && !sm::ParseCommand(*entry->payload, command_)) {
      terminal_.err
          << "WARN: log entry " << ToString(entry->id)
          << " holds a command that can not be read; every node skips it, and the backup has a blank entry in "
             "its place. `dump-raft-log-wal --raw` shows its bytes."
          << std::endl;
    }
    return entry;
  }

 private:
  std::unique_ptr<io::EntryCursor> entries_;
  const Terminal& terminal_;
  pb::Command command_;  // a member, so that its memory is reused between entries
};

struct DirectorySource {
  backup::Source source;
  std::uint64_t lines_estimate = 0;
  bool has_been_member = false;
};

// Returns false for a directory that has no node id, or has had no leader since its import. Upstream's procedures
// export such a directory, whose id need not be among the members of its backup.
bool HasBeenMember(const OfflineDirectory::Content& content) {
  const pb::Import import = sm::ReadImport(*content.state);
  const Term term = content.log.hard_state ? content.log.hard_state->term : Term();
  return content.log.node_id && (import.log_end() == 0 || term > Term(import.term()));
}

DirectorySource EmptySource() { return {{NodeId(0), {}, {}, {}, nullptr, std::make_shared<sm::MemStore>()}}; }

std::unexpected<std::string> Corrupt(const std::string& corruption, const ExportCommand& command) {
  return std::unexpected(corruption + "; save what is readable with `" + SalvageCommand(*command.raft_dir) + "`");
}

// Loads `directory` for an export. With --salvage, a description of each unreadable part is appended to `losses`.
std::expected<DirectorySource, std::string> SourceOf(OfflineDirectory& directory, const ExportCommand& command,
                                                     const Terminal& terminal, std::vector<std::string>& losses) {
  const OfflineDirectory::OnLoss on_loss = [&losses](const std::string& loss) { losses.push_back(loss); };
  auto content = directory.Load(command.salvage ? on_loss : nullptr);
  const bool is_corrupt = !content && content.error().kind == io::ErrorKind::kCorrupt && !command.salvage;
  if (!content) return is_corrupt ? Corrupt(content.error().detail, command) : std::unexpected(content.error().detail);
  if (!content->gap.empty() && !command.salvage) return Corrupt(content->gap, command);
  if (!content->gap.empty())
    on_loss(content->gap +
            ". To restore the state alone, remove the file's lines with `LogEntry`, `Committed` and `Purged`");
  if (!content->defect.empty() && !command.salvage) return Corrupt(content->defect, command);
  if (!content->defect.empty()) on_loss(content->defect);
  if (!content->warning.empty()) terminal.err << "WARN: " << Printable(content->warning) << std::endl;
  const bool has_been_member = HasBeenMember(*content);
  // Store the node id, as upstream does, so that later exports and starts find it (export-format.md §10.6).
  if (!content->log.node_id && !command.salvage) {
    if (auto done = directory.SetNodeId(NodeId(command.id)); !done) return std::unexpected(done.error().detail);
  }
  if (!content->log.node_id) content->log.node_id = NodeId(command.id);
  auto& log = content->log;
  auto entries = std::make_unique<CheckedEntries>(std::move(content->entries), terminal);
  return DirectorySource{{*log.node_id, log.hard_state, log.committed, log.purged, std::move(entries),
                          std::move(content->state), content->membership.HasVoterBesides(*log.node_id)},
                         content->rows_estimate,
                         has_been_member};
}

// Returns null for a directory without data, and leaves it untouched, unless `--id` asks to store a node id in it.
std::expected<std::unique_ptr<OfflineDirectory>, std::string> OpenSource(const ExportCommand& command,
                                                                         const OpenDirectory& open_directory,
                                                                         const Terminal& terminal) {
  const std::string& path = *command.raft_dir;
  ASSIGN_OR_RETURN(const auto has_data, IsDataDirectory(terminal.files, path));
  if (!has_data && !command.allow_stale) {
    const char* const what = terminal.files.List(path) ? "' holds no data" : "' does not exist";
    return std::unexpected("the directory '" + path + what +
                           ": is the path right? Is its volume mounted? Nothing was written; --allow-stale writes an "
                           "empty backup");
  }
  if (!has_data && command.id == 0) return nullptr;
  auto directory = open_directory(path);
  if (!directory) return std::unexpected(directory.error().detail);
  return *std::move(directory);
}

}  // namespace

CommandResult ExportFromDirectory(const ExportCommand& command, const OpenDirectory& open_directory,
                                  const Terminal& terminal) {
  ASSIGN_OR_RETURN(const auto directory, OpenSource(command, open_directory, terminal));
  SayUpgradeCheck(terminal);
  terminal.err << "\nExport:\n    From: " << *command.raft_dir
               << "\n    To:   " << (command.db.empty() ? "<stdout>" : "File: " + command.db) << std::endl;
  std::vector<std::string> losses;
  ASSIGN_OR_RETURN(auto from, directory ? SourceOf(*directory, command, terminal, losses) : EmptySource());
  ExportTarget target(command, terminal);
  if (from.has_been_member && !command.allow_stale) target.RequireMember();
  RETURN_IF_ERROR(target.Open());
  ASSIGN_OR_RETURN(const auto count, target.WriteAll(std::move(from.source), from.lines_estimate));
  RETURN_IF_ERROR(target.Finish());
  terminal.err << "Exported " << count << " records" << std::endl;
  target.ReportJson();
  if (losses.empty()) return {};
  for (const std::string& loss : losses) PrintOneLine(terminal.err, "Missing: " + loss);
  return std::unexpected(
      "the export has all that is readable, and is incomplete. Prefer a backup or the archive if that is newer");
}

}  // namespace metasrv::ctl
