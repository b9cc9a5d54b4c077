#include <nlohmann/json.hpp>
#include <string>
#include <utility>
#include <vector>

#include "backup/format/encode.h"
#include "common/parse.h"
#include "common/remedy.h"
#include "ctl/offline/backup_commands/commands.h"
#include "ctl/offline/terminal/archive_texts.h"
#include "ctl/offline/terminal/backup_texts.h"
#include "io/files.h"
#include "io/optional_steps.h"

namespace metasrv::ctl {
namespace {

constexpr const char* kClusterIdFile = "cluster-id";

// Returns the command lines that restore the other members, for which this run has prepared no directory.
std::vector<std::string> CommandsElsewhere(const backup::NewCluster& cluster, const Directories& directories,
                                           const RestoreCommand& command, const RestoreSource& source) {
  std::string common = "databend-metactl restore";
  for (const auto& argument : source.SourceArguments()) common += " " + ShellWord(argument);
  for (const auto& peer : command.initial_cluster) common += " --initial-cluster " + ShellWord(peer);
  for (const auto& argument : source.OtherArguments()) common += " " + ShellWord(argument);
  std::vector<std::string> commands;
  for (const auto& [id, endpoint] : cluster.members) {
    const std::string node = std::to_string(id.value());
    if (!directories.contains(id))
      commands.push_back(common + " --raft-dir " + node + "=<directory of node " + node + ">");
  }
  return commands;
}

nlohmann::ordered_json RestoreJson(const Restored& outcome, const std::vector<std::string>& elsewhere) {
  const auto& [report, cluster, directories, source, table_count] = outcome;
  using Value = nlohmann::ordered_json;
  Value restored = Value::array();
  for (const auto& [id, path] : directories) restored.push_back({{"id", id.value()}, {"raft_dir", path}});
  Value result = {
      {"restored", std::move(restored)},
      {"records", report.record_count},
      {"tables", table_count},
      {"last_applied", report.last_applied ? Value::parse(backup::ToJson(*report.last_applied)) : Value(nullptr)},
      {"last_seq", report.last_seq},
      {"state_hash", StateHashText(report.state_hash)},
      {"other_members", elsewhere}};
  source->AddResult(result);
  return result;
}

void PrintResult(const Restored& restored, std::ostream& out) {
  for (const auto& [id, path] : restored.directories)
    out << "Restored: id=" << id.value() << " raft-dir=" << path << "\n";
  out << restored.source->ResultText() << "Tables: " << restored.table_count << "\n";
  if (restored.report.is_seq_raise_due)
    out << "The first write takes a seq above all that the original cluster can have issued.\n";
}

void PrintStepsWithConfigurations(const std::string& root, std::ostream& out) {
  out << "\nThe cluster is unchanged so far. Stop all nodes, give each its df_meta as \"Restore\" in the manual shows, "
         "and start them. This then proves that they serve the restored state:\n"
      << "  databend-metactl wait-ready --restored " << ShellWord(root) << "\n";
}

void PrintStepsWithFlags(const Restored& restored, const std::vector<std::string>& elsewhere, std::ostream& out) {
  const auto& [report, cluster, directories, source, table_count] = restored;
  if (!elsewhere.empty()) {
    out << "\nRestore the other members from the same backup, where they are:\n";
    for (const std::string& line : elsewhere) out << "  " << line << "\n";
  }
  out << "\nStart every node with its own configuration, without --single and --join; it must say the same as:\n";
  for (const auto& [id, path] : directories) {
    const Endpoint& endpoint = cluster.members.at(id);
    out << "  databend-meta --id " << id.value() << " --raft-dir " << ShellWord(path) << " --raft-advertise-host "
        << ShellWord(endpoint.host) << " --raft-api-port " << endpoint.port << "\n";
  }
  out << "\nUntil a key is written or expires, every node shows these values at /v1/cluster/state_hash:\n"
      << "StateHash: " << StateHashText(report.state_hash) << "\nLastSeq: " << report.last_seq << "\n";
}

}  // namespace

CommandResult WriteRestoredCluster(io::FileSystem& files, const std::string& root, ClusterId cluster) {
  io::OptionalSyncs share(files);
  auto written = io::ReplaceFile(share, io::JoinPath(root, kClusterIdFile), std::to_string(cluster.value()) + "\n");
  if (!written) return std::unexpected(written.error().detail);
  return {};
}

std::expected<ClusterId, std::string> ReadRestoredCluster(io::FileSystem& files, const std::string& root) {
  constexpr std::size_t kBytesMax = 64;
  const std::string path = io::JoinPath(root, kClusterIdFile);
  const auto text = io::ReadFile(files, path, kBytesMax);
  if (const auto id = text ? ParseNumber(TrimSpace(*text)) : std::nullopt) return ClusterId(*id);
  return std::unexpected((text ? path + " holds no cluster id" : text.error().detail) +
                         "; name the --raft-dir-root of a completed `restore --members`");
}

void ReportRestore(const RestoreCommand& command, const Restored& restored, const Terminal& terminal) {
  const auto& [report, cluster, directories, source, table_count] = restored;
  const auto elsewhere = CommandsElsewhere(cluster, directories, command, *source);
  if (command.json) {
    terminal.out << JsonLine(RestoreJson(restored, elsewhere));
  } else {
    PrintResult(restored, terminal.out);
    if (command.members.empty()) {
      PrintStepsWithFlags(restored, elsewhere, terminal.out);
    } else {
      PrintStepsWithConfigurations(*command.raft_dir_root, terminal.out);
    }
  }
  terminal.err
      << "NOTE: table files that a vacuum has removed since this point do not come back: queries of such tables fail."
      << std::endl;
  if (report.has_new_address) {
    terminal.err << "NOTE: the addresses are new. If the original cluster stays in use, a query node on this copy can "
                    "delete its table files: give that node read-only storage credentials, or a copy of the bucket."
                 << std::endl;
  }
}

}  // namespace metasrv::ctl
