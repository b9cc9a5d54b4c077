// How the simulated operator restores a cluster that has lost its quorum for good.
#include <algorithm>
#include <functional>
#include <sstream>
#include <utility>

#include "common/check.h"
#include "ctl/offline/backup_commands/commands.h"
#include "ctl/offline/sources/data_directory.h"
#include "io/files.h"
#include "sim/operator/operator.h"

namespace metasrv::sim {
namespace {

constexpr std::uint64_t kToolMemoryBytes = std::uint64_t{4} << 30U;

// Runs `databend-metactl export` on `directory`. Returns the lines, and whether the command has reported missing data.
std::pair<std::vector<std::string>, bool> Export(Storage& storage, const std::string& directory, bool salvages) {
  io::SimFileSystem files(0);
  files.Load(storage.TakeVolume().files, true);
  const stores::Backend backend = storage.ToolBackend(files);
  std::stringstream in;
  std::stringstream out;
  std::stringstream err;
  const ctl::Terminal terminal{files, backend.workers, backend.clock, {kToolMemoryBytes, {}}, in, out, err};
  const auto exported = ctl::ExportFromDirectory({.raft_dir = directory, .allow_stale = true, .salvage = salvages},
                                                 ctl::DirectoryOpener(backend), terminal);
  if (!exported && !salvages) return {};
  std::vector<std::string> lines;
  for (std::string line; std::getline(out, line);) lines.push_back(line);
  // For a gap between the state and the log, the command advises to drop the log's lines.
  if (err.str().contains("To restore the state alone")) {
    std::erase_if(lines, [](const std::string& line) {
      return line.contains("{\"LogEntry\"") || line.contains("{\"Committed\"") || line.contains("{\"Purged\"");
    });
  }
  return {std::move(lines), err.str().contains("Missing: ")};
}

// Returns a volume with only the corrupt directories that the node has set aside, which a restore leaves in place.
Storage::Volume SetAsideDataOf(const Storage& storage) {
  io::SimFileSystem files(0);
  files.Load(storage.TakeVolume().files, true);
  for (const std::string& name : files.List(kRaftDir).value_or(std::vector<std::string>())) {
    if (!name.contains(".damaged.")) CHECK(io::RemoveTree(files, io::JoinPath(kRaftDir, name)).has_value());
  }
  return {.files = files.TakeImage(), .ledger = {}};
}

}  // namespace

// Restores a cluster from the directory with the newest usable log. The other directories are left as they are: their
// nodes will find the new cluster, and give advice of their own.
void Operator::RestoreQuorum() {
  triage_->OnRestoring();
  NodeSet survivors = cluster_.ids();
  std::ranges::stable_sort(survivors, std::greater(),
                           [this](NodeId id) { return cluster_.storage(id).IssuedLog().last(); });
  for (const NodeId id : survivors) cluster_.Kill(id);
  const auto exports = [this](NodeId id) { return RestoreFrom(id, kRaftDir, false); };
  const auto salvages = [this](NodeId id) {
    const auto names = [&] {
      io::SimFileSystem files(0);
      files.Load(cluster_.storage(id).TakeVolume().files, true);
      return files.List(kRaftDir).value_or(std::vector<std::string>());
    }();
    return RestoreFrom(id, kRaftDir, true) || std::ranges::any_of(names, [&](const std::string& name) {
             return name.contains(".damaged.") && RestoreFrom(id, io::JoinPath(kRaftDir, name), true);
           });
  };
  for (const NodeId id : survivors) NameAllInJoin(id);
  if (std::ranges::none_of(survivors, exports) && std::ranges::none_of(survivors, salvages)) {
    world_.Note("no directory has data, so the operator begins a new cluster");
    for (const NodeId id : survivors) {
      triage_->OnSaved(id);
      cluster_.WipeDisk(id);
    }
    Of(cluster_.ids().front()).has_single = true;
    has_formed_ = false;
  }
  for (const NodeId id : survivors) cluster_.Start(id);
}

bool Operator::RestoreFrom(NodeId machine, const std::string& directory, bool salvages) {
  Storage& storage = cluster_.storage(machine);
  const auto [lines, lacks_data] = Export(storage, directory, salvages);
  const auto has_data = [](const std::string& line) { return line.contains("LogEntry") || line.contains("GenericKV"); };
  const auto image = ImportLines(lines, {{machine, {{machine, cluster_.EndpointOf(machine)}}}});
  if (!image || std::ranges::none_of(lines, has_data)) return false;
  world_.Note("the operator restores a cluster from " + directory + " of " + Name(machine));
  probes_.Hit(salvages ? Probe::k_rescue_salvaged : Probe::k_rescue_restored);
  if (lacks_data) triage_->OnSaved(machine);
  cluster_.ImportSalvaged(machine, *image, SetAsideDataOf(storage));
  return true;
}

}  // namespace metasrv::sim
