#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "backup/import/import.h"
#include "backup/import/recluster.h"
#include "common/parse.h"
#include "ctl/offline/backup_commands/commands.h"
#include "ctl/offline/backup_commands/restore_source.h"
#include "ctl/offline/backup_commands/threaded_sink.h"
#include "ctl/offline/terminal/backup_texts.h"
#include "io/snapshot_id.h"
#include "restore/restore.h"
#include "sm/layout.h"
#include "stores/open/new_content.h"
#include "stores/open/offline_stores.h"

namespace metasrv::ctl {
namespace {

using Status = std::expected<void, std::string>;

// An import lets the last value for an id win, as scripts expect. Here a second one can only be a mistake.
std::expected<std::map<NodeId, Endpoint>, std::string> MembersOf(const RestoreCommand& command) {
  std::map<NodeId, Endpoint> members;
  for (const ConfiguredMember& member : command.members) members[member.id] = member.raft_address;
  for (const std::string& text : command.initial_cluster) {
    const auto peer = backup::ParsePeer(text);
    if (!peer) return std::unexpected(WithMemberHelp(peer.error()));
    const auto& [id, endpoint] = *peer;
    for (const auto& [other, address] : members) {
      if (other == id) {
        return std::unexpected("--initial-cluster " + text + ": node " + std::to_string(id.value()) +
                               " is already at " + ToString(address) + "; every node needs one id of its own");
      }
      if (address == endpoint) {
        return std::unexpected("--initial-cluster " + text + ": node " + std::to_string(other.value()) +
                               " already has this address; every node needs one of its own");
      }
    }
    members.insert(*peer);
  }
  return members;
}

// "<id>=<dir>".
std::expected<std::pair<NodeId, std::string>, std::string> ParseDirectory(const std::string& text) {
  std::string_view directory = text;
  const auto id = ParseNumber(TakeUntil(directory, '='));
  if (id && !directory.empty()) return std::pair(NodeId(*id), std::string(directory));
  return std::unexpected("invalid --raft-dir: " + text + "; it must be <id>=<directory>");
}

std::expected<Directories, std::string> DirectoriesOf(const RestoreCommand& command,
                                                      const std::map<NodeId, Endpoint>& members) {
  Directories directories;
  if (command.raft_dir_root) {
    for (const auto& [id, endpoint] : members) {
      directories[id] = *command.raft_dir_root + "/meta" + std::to_string(id.value());
    }
    for (const ConfiguredMember& member : command.members)
      directories[member.id] = *command.raft_dir_root + "/" + member.name;
    return directories;
  }
  std::set<std::string> taken;
  for (const std::string& text : command.raft_dirs) {
    ASSIGN_OR_RETURN(auto parsed, ParseDirectory(text));
    const auto& [id, directory] = parsed;
    if (!members.contains(id)) {
      return std::unexpected("--raft-dir " + text + " is for a node that --initial-cluster does not name");
    }
    if (!taken.insert(directory).second || directories.contains(id)) {
      return std::unexpected("--raft-dir " + text + ": every node needs one directory of its own");
    }
    directories[id] = directory;
  }
  return directories;
}

// One directory that is being prepared.
struct Target {
  NodeId id;
  std::string path;
  std::unique_ptr<OfflineDirectory> directory;
  std::unique_ptr<stores::NewContent> replacement;
};

// One import into several directories, which differ in the node's id only.
class ManySinks final : public backup::ImportSink {
 public:
  ManySinks(const std::vector<Target>& targets, io::Workers& workers) : targets_(targets), workers_(workers) {}

  Status WriteLog(io::LogBatch batch) override {
    for (const Target& target : targets_) {
      io::LogBatch own = batch;
      if (own.node_id) own.node_id = target.id;
      RETURN_IF_ERROR(target.replacement->WriteLog(std::move(own)));
    }
    return {};
  }
  Status WriteState(std::vector<sm::Row> rows) override {
    for (const Target& target : targets_) RETURN_IF_ERROR(target.replacement->WriteState(rows));
    return {};
  }
  Status WriteSorted(const sm::RowBatch& batch) override {
    for (const Target& target : targets_) RETURN_IF_ERROR(target.replacement->WriteSorted(batch));
    return {};
  }
  std::expected<backup::StateTotals, std::string> ApplyLog(LogIndex begin, LogIndex end) override {
    std::expected<backup::StateTotals, std::string> totals;
    for (const Target& target : targets_) {
      totals = restore::ApplyLog(*target.replacement, begin, end, workers_);
      if (!totals) break;
    }
    return totals;
  }
  bool HasRow(std::string_view key) const override { return targets_.front().replacement->HasRow(key); }

 private:
  const std::vector<Target>& targets_;
  io::Workers& workers_;
};

// Locks all of them before anything is done to one.
std::expected<std::vector<Target>, std::string> OpenTargets(const Directories& directories, bool overwrite,
                                                            const OpenDirectory& open_directory) {
  std::vector<Target> targets;
  for (const auto& [id, path] : directories) {
    auto directory = open_directory(path);
    if (!directory) return std::unexpected(directory.error().detail);
    if (!overwrite && !(*directory)->IsEmpty()) {
      return std::unexpected("'" + path + "' already holds the data of a node. Nothing was changed; move it away, or " +
                             "replace it with --overwrite");
    }
    targets.push_back({id, path, *std::move(directory), nullptr});
  }
  for (Target& target : targets) {
    auto replacement = target.directory->Replace();
    if (!replacement) return std::unexpected(replacement.error().detail);
    target.replacement = *std::move(replacement);
  }
  return targets;
}

// The directories get their content one after the other, when all are complete.
Status CommitAll(std::vector<Target>& targets, const std::string& snapshot_id) {
  std::string done;
  for (Target& target : targets) {
    if (auto committed = target.replacement->Commit(snapshot_id); !committed) {
      return std::unexpected(
          committed.error().detail + "\n\n" +
          (done.empty() ? "Nothing was changed." : "Restored: " + done + "; the others are as before.") +
          " Repeat the command with --overwrite when the reason is gone.");
    }
    done += (done.empty() ? "'" : ", '") + target.path + "'";
  }
  return {};
}

// Databend keeps one record with the name of each live table.
std::expected<std::uint64_t, std::string> CountTables(stores::NewContent& content) {
  const auto opened = content.Sync();
  if (!opened) return std::unexpected(opened.error().detail);
  const std::string prefix = sm::RecordRow("__fd_table/");
  std::uint64_t count = 0;
  for (const auto rows = (*opened)->state().Scan(prefix, sm::PrefixEnd(prefix)); rows->Valid(); rows->Next()) ++count;
  return count;
}

std::expected<backup::ImportReport, std::string> Import(RestoreSource& source, const backup::NewCluster& cluster,
                                                        std::vector<Target>& targets, const Terminal& terminal) {
  ManySinks sinks(targets, terminal.workers);
  ThreadedSink sink(sinks, terminal.workers);
  ASSIGN_OR_RETURN(auto report, source.Import(sink, *targets.front().replacement, cluster));
  RETURN_IF_ERROR(sink.Drain());
  return report;
}

}  // namespace

CommandResult Execute(const RestoreCommand& command, const Backends& backends, const Terminal& terminal) {
  ASSIGN_OR_RETURN(auto peers, MembersOf(command));
  ASSIGN_OR_RETURN(const auto directories, DirectoriesOf(command, peers));
  // If no other run must derive it, the cluster's id can differ from that of any earlier restore.
  const bool is_whole_cluster = !command.members.empty();
  const bool is_only_run = is_whole_cluster || peers.size() == 1;
  const backup::NewCluster cluster{.self = directories.begin()->first,
                                   .members = std::move(peers),
                                   .applies_log = true,
                                   .nonce = is_only_run ? terminal.clock.WallNow().value() : 0};
  ASSIGN_OR_RETURN(auto source, command.from.url.empty()
                                    ? OpenFileSource(command, terminal)
                                    : OpenPointSource(command, directories.begin()->second, backends, terminal));
  terminal.err << "\nRestore:\n" << source->Preamble();
  for (const auto& [id, path] : directories) {
    terminal.err << "    Into: id=" << id.value() << " raft=" << ToString(cluster.members.at(id)) << " '" << path
                 << "'\n";
  }
  terminal.err << std::flush;
  ASSIGN_OR_RETURN(auto targets, OpenTargets(directories, command.overwrite, backends.open_directory));
  ASSIGN_OR_RETURN(const auto report, Import(*source, cluster, targets, terminal));
  ASSIGN_OR_RETURN(const std::uint64_t table_count, CountTables(*targets.front().replacement));
  RETURN_IF_ERROR(CommitAll(targets, io::SnapshotId(report.last_applied, terminal.clock.WallNow())));
  if (is_whole_cluster) RETURN_IF_ERROR(WriteRestoredCluster(terminal.files, *command.raft_dir_root, report.cluster));
  ReportRestore(command, {report, cluster, directories, std::move(source), table_count}, terminal);
  return {};
}

}  // namespace metasrv::ctl
