#include <sys/resource.h>

#include <algorithm>
#include <utility>

#include "backup/coverage.h"
#include "backup/exporter.h"
#include "backup/parse.h"
#include "ctl/backup_texts.h"
#include "ctl/commands.h"
#include "ctl/export_target.h"
#include "ctl/meta_client.h"
#include "ctl/probe.h"
#include "ctl/progress.h"
#include "sm/mem_store.h"
#include "sm/row_codec.h"

namespace metasrv::ctl {
namespace {

// Passes the entries on and says which of them a backup can not show.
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
  pb::Command command_;  // keeps its memory between entries
};

struct DirectorySource {
  backup::Source source;
  std::uint64_t lines_estimate = 0;
};

DirectorySource EmptySource() { return {{NodeId(0), {}, {}, {}, nullptr, std::make_shared<sm::MemStore>()}}; }

std::expected<DirectorySource, std::string> SourceOf(OfflineDirectory& directory, const ExportCommand& command,
                                                     const Terminal& terminal) {
  auto content = directory.Load();
  if (!content) return std::unexpected(content.error().detail);
  if (!content->warning.empty()) terminal.err << "WARN: " << content->warning << std::endl;
  if (!content->log.node_id) {
    if (auto done = directory.SetNodeId(NodeId(command.id)); !done) return std::unexpected(done.error().detail);
    content->log.node_id = NodeId(command.id);
  }
  auto& log = content->log;
  auto entries = std::make_unique<CheckedEntries>(std::move(content->entries), terminal);
  return DirectorySource{
      {*log.node_id, log.hard_state, log.committed, log.purged, std::move(entries), std::move(content->state)},
      content->rows_estimate};
}

// Whether a node ever stored something in `path`. Opening the directory to find out would create it.
std::expected<bool, std::string> IsDataDirectory(io::FileSystem& files, const std::string& path) {
  const auto names = files.List(path);
  if (!names && names.error().kind == io::ErrorKind::kNotFound) return false;
  if (!names) return std::unexpected(names.error().detail);
  return std::ranges::any_of(*names, [](const std::string& name) { return name.contains("df_meta"); });
}

// Null for a directory without data, which stays as it is unless `--id` asks for an id to be stored in it.
std::expected<std::unique_ptr<OfflineDirectory>, std::string> OpenSource(const ExportCommand& command,
                                                                         const OpenDirectory& open_directory,
                                                                         const Terminal& terminal) {
  const std::string& path = *command.raft_dir;
  const auto has_data = IsDataDirectory(terminal.files, path);
  if (!has_data) return std::unexpected(has_data.error());
  if (!*has_data && !command.db.empty() && !terminal.files.List(path)) {
    return std::unexpected("the directory '" + path + "' does not exist: is the path right? Nothing was written");
  }
  if (!*has_data && command.id == 0) return nullptr;
  auto directory = open_directory(path);
  if (!directory) return std::unexpected(directory.error().detail);
  return *std::move(directory);
}

void SayOnlineExport(const ExportCommand& command, const Terminal& terminal) {
  const std::string to = command.db.empty() ? "<stdout>" : "File: " + command.db;
  const std::string chunk = command.chunk_size ? "Some(" + std::to_string(*command.chunk_size) + ")" : "None";
  terminal.err << "\nExport:\n    From: online meta-service: " << command.grpc_address
               << "\n    Export To: " << command.db << "\n    Export Chunk Size: " << chunk << "\n    To:   " << to
               << std::endl;
}

// An export from a running node often shares the machine with it, and has time.
void GiveWay() {
  constexpr int kNice = 19;
  static_cast<void>(setpriority(PRIO_PROCESS, 0, kNice));
}

// Refuses an export that may lack acknowledged writes, or warns of it.
CommandResult JudgeCoverage(std::string_view coverage, const ExportCommand& command, ExportTarget& target,
                            const Terminal& terminal) {
  if (coverage == backup::kCoverageConfirmed) return {};
  const bool is_outside = coverage == backup::kCoverageNotAMember;
  const char* why = is_outside         ? " is not a member of a cluster: it is not filled yet, has left, or was removed"
                    : coverage.empty() ? " runs a version that does not confirm exports"
                                       : " could not confirm with a leader that it is up to date";
  const std::string doubt = "the node at " + command.grpc_address + why + ". Its export may lack acknowledged writes";
  if (command.require_confirmed) return std::unexpected(doubt + ". Export from another node");
  if (is_outside && !command.allow_stale) {
    return std::unexpected(doubt + ". Export from another node, or add --allow-stale to take what this one has");
  }
  terminal.err << "WARN: " << doubt << "; --require-confirmed makes this an error" << std::endl;
  target.MarkUnconfirmed();
  return {};
}

// Checks each line before it is written.
CommandResult ReceiveLines(MetaClient& client, const ExportCommand& command, ExportTarget& target,
                           const Terminal& terminal) {
  backup::LineParser parser;
  Progress progress(terminal.watched());
  const auto judge = [&](std::string_view coverage) { return JudgeCoverage(coverage, command, target, terminal); };
  return client.Export(command.chunk_size, judge, [&](const std::string& line) -> CommandResult {
    const auto parsed = parser.Parse(line);
    if (!parsed) {
      terminal.err << "Invalid json string: " << Quoted(line) << "\n              Error: " << parsed.error().reason
                   << std::endl;
      return std::unexpected(parsed.error().reason);
    }
    progress.Advance([] { return std::nullopt; });
    return target.Write(parsed->record, line);
  });
}

}  // namespace

CommandResult ExportFromServer(const ExportCommand& command, const Terminal& terminal) {
  SayOnlineExport(command, terminal);
  GiveWay();
  std::string warnings;
  auto alive = ProbeServer(command.grpc_address, &warnings);
  terminal.err << warnings;
  if (!alive) return alive;
  auto client = MetaClient::Connect(command.grpc_address, std::nullopt);
  if (!client) return std::unexpected(client.error());
  ExportTarget target(command, terminal);
  if (auto opened = target.Open(); !opened) return opened;
  if (auto received = ReceiveLines(**client, command, target, terminal); !received) {
    return target.Failed(received.error());
  }
  return target.Finish();
}

CommandResult ExportFromDirectory(const ExportCommand& command, const OpenDirectory& open_directory,
                                  const Terminal& terminal) {
  const auto directory = OpenSource(command, open_directory, terminal);
  if (!directory) return std::unexpected(directory.error());
  SayUpgradeCheck(terminal);
  terminal.err << "\nExport:\n    From: " << *command.raft_dir
               << "\n    To:   " << (command.db.empty() ? "<stdout>" : "File: " + command.db) << std::endl;
  auto from = *directory ? SourceOf(**directory, command, terminal) : EmptySource();
  if (!from) return std::unexpected(from.error());
  ExportTarget target(command, terminal);
  if (auto opened = target.Open(); !opened) return opened;
  const auto count = target.WriteAll(std::move(from->source), from->lines_estimate);
  if (!count) return std::unexpected(count.error());
  if (auto finished = target.Finish(); !finished) return finished;
  terminal.err << "Exported " << *count << " records" << std::endl;
  return {};
}

}  // namespace metasrv::ctl
