#include "sim/actors/operator/rescue.h"

#include <algorithm>
#include <array>
#include <functional>
#include <ranges>
#include <sstream>
#include <utility>

#include "common/check.h"
#include "common/remedy_action.h"
#include "ctl/backup/commands.h"
#include "ctl/sources/data_directory.h"
#include "io/files.h"

namespace metasrv::sim {
namespace {

using enum Remedy::Action;

constexpr io::DrawKind kRestart("rescue.restart");
constexpr Duration kVisitInterval = Duration::Seconds(3);
// The operator restores the quorum after this long without a leader. It exceeds a start, a repair and an election in a
// row.
constexpr Duration kLeaderlessMax = Duration::Seconds(12);
constexpr std::uint64_t kToolMemoryBytes = std::uint64_t{4} << 30U;

// This kind of advice and the next one both end with an empty directory that joins the cluster.
bool AdvisesBackupAndJoin(const Remedy& remedy) {
  return std::ranges::count(
             std::array{kExportDirectory, kBackUpAndJoin, kBackUpOrCorrectJoin, kRestoreLikeOthers, kSalvage},
             remedy.action) > 0;
}
bool AdvisesJoinWithoutBackup(const Remedy& remedy) {
  return remedy.action == kMoveDataAwayAndJoin || remedy.action == kReplaceDiskAndJoin;
}
bool IsForForeignCluster(const Remedy& remedy) { return remedy.action == kBackUpAndJoin; }

bool IsForLostQuorum(const Remedy& remedy) {
  return std::ranges::count(std::array{kStartVoters, kStartSilentVoters, kStartOrNameMembers, kSalvage,
                                       kStartVotersOrSalvage, kSalvageSetAside, kExportDirectory},
                            remedy.action) > 0;
}

// Runs `databend-metactl export` on `directory`. Returns the lines, and whether the command has reported missing data.
std::pair<std::vector<std::string>, bool> Export(Storage& storage, const std::string& directory, bool salvages) {
  io::SimFileSystem files(0);
  files.Load(storage.TakeVolume().files, true);
  const stores::Backend backend = storage.ToolBackend(files);
  std::stringstream in;
  std::stringstream out;
  std::stringstream err;
  const ctl::Terminal terminal{files, backend.workers, backend.clock, {kToolMemoryBytes, {}}, in, out, err};
  static_cast<void>(
      ctl::ExportFromDirectory({.raft_dir = directory, .salvage = salvages}, ctl::DirectoryOpener(backend), terminal));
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

node::NodeOptions Rescue::Configure(NodeId machine) {
  node::NodeOptions options = options_.ToNodeOptions(machine);
  options.raft_advertise = cluster_.EndpointOf(machine);
  options.grpc_advertise = ToString(ApiEndpointOf(machine));
  options.learner = cluster_.LearnsOnly(machine);
  options.bootstrap_if_empty = options_.bootstrap_if_empty != 0 && options_.nodes > 1 && !options.learner;
  options.single = machine == cluster_.ids().front() && !options.bootstrap_if_empty && !Contains(joining_, machine);
  for (const NodeId other : Without(cluster_.ids(), machine)) {
    if (!options.single) options.join.push_back(cluster_.EndpointOf(other));
  }
  return options;
}

void Rescue::OnExit(NodeId machine, const node::Exit& exit) {
  exit_remedies_[machine] = {exit.remedy};
  const auto pause = static_cast<std::int64_t>(world_.draws().Between(kRestart, io::ActorOf(machine), 100, 2000));
  world_.After(Duration::Millis(pause), [this, machine] { cluster_.Start(machine); });
}

void Rescue::Begin() {
  exit_remedies_.clear();
  leader_seen_at_ = world_.now();
  world_.After(kVisitInterval, [this] { Visit(); });
}

std::optional<NodeId> Rescue::Leader() const {
  const auto voters_led = [this](NodeId id) {
    const bool leads = cluster_.Running(id) && !cluster_.Stopping(id) && cluster_.Find(id)->raft().leads();
    return leads ? cluster_.Find(id)->raft().membership().Voters().size() : 0;
  };
  const NodeId best = std::ranges::max(cluster_.ids(), {}, voters_led);
  return voters_led(best) > 0 ? std::optional(best) : std::nullopt;
}

bool Rescue::IsOver() const {
  const std::optional<NodeId> leader = Leader();
  return leader && std::ranges::all_of(cluster_.ids(), [&](NodeId id) {
           if (!cluster_.Ready(id) || cluster_.Stopping(id)) return false;
           const Raft& lead = cluster_.Find(*leader)->raft();
           const Raft& own = cluster_.Find(id)->raft();
           const bool counts =
               lead.membership().IsVoter(id) ? lead.CountsDisk(id, own.incarnation()) : cluster_.LearnsOnly(id);
           return counts && own.leader() == leader && own.cluster() == lead.cluster() &&
                  cluster_.ReadableEnd(id) == lead.log().end();
         });
}

bool Rescue::HasUnclaimedBootstrap() {
  const NodeId first = cluster_.ids().front();
  const std::optional<NodeId> leader = Leader();
  if (!leader || !cluster_.Running(first) || !Configure(first).single) return false;
  const Raft& lead = cluster_.Find(*leader)->raft();
  const Raft& own = cluster_.Find(first)->raft();
  return own.leads() && own.cluster() != lead.cluster() && !lead.membership().Contains(first);
}

void Rescue::Visit() {
  world_.After(kVisitInterval, [this] { Visit(); });
  copies_.Audit();
  Remedies remedies = std::exchange(exit_remedies_, {});
  for (const NodeId machine : cluster_.ids()) {
    if (!cluster_.Running(machine)) continue;
    for (Advice& advice : cluster_.AdviceOf(machine)) remedies[advice.node].push_back(std::move(advice.remedy));
  }
  if (const auto leader = Leader()) {
    leader_seen_at_ = world_.now();
    JoinCluster(*leader, remedies);
  } else if (world_.now() >= leader_seen_at_ + kLeaderlessMax) {
    RestoreQuorum(remedies);
  }
  copies_.Audit();
}

void Rescue::JoinCluster(NodeId leader, const Remedies& remedies) {
  // If two clusters report each other as foreign, the operator keeps the leader's cluster. If only nodes of the
  // leader's cluster are reported as foreign, the operator follows that advice and wipes them.
  const auto serves = [&](NodeId machine) {
    const node::Node* node = cluster_.Find(machine);
    return node != nullptr && node->raft().leader() == leader && node->cluster() == cluster_.Find(leader)->cluster() &&
           cluster_.Ready(machine);
  };
  const auto is_reported = [](const auto& about) { return std::ranges::any_of(about.second, IsForForeignCluster); };
  const bool reports_others =
      std::ranges::any_of(remedies, [&](const auto& about) { return !serves(about.first) && is_reported(about); });
  if (!reports_others && std::ranges::any_of(remedies, is_reported)) return WipeClusterOf(leader);
  NodeSet kept;
  for (const NodeId machine : std::views::keys(remedies)) {
    if (serves(machine)) kept = With(kept, machine);
  }
  for (const auto& [machine, advice] : remedies) {
    if (Contains(kept, machine)) continue;
    const bool must_rejoin = std::ranges::count(advice, kRejoin, &Remedy::action) > 0;
    if (std::ranges::any_of(advice, AdvisesBackupAndJoin) || (must_rejoin && Configure(machine).bootstrap_if_empty)) {
      copies_.OnSavedByOperator(machine);
      WipeAndJoin(machine);
    } else if (std::ranges::any_of(advice, AdvisesJoinWithoutBackup)) {
      WipeAndJoin(machine);
    } else if (must_rejoin ||
               (!Contains(joining_, machine) && std::ranges::count(advice, kStartOrNameMembers, &Remedy::action) > 0)) {
      world_.Note("the operator starts " + Name(machine) + " with `join`");
      joining_ = With(joining_, machine);
      cluster_.Kill(machine);
      cluster_.Start(machine);
    }
  }
}

// Restores a cluster from the directory with the newest usable log. The other directories are left as they are: their
// nodes will find the new cluster, and give advice of their own.
void Rescue::RestoreQuorum(const Remedies& remedies) {
  const auto advises_it = [](const auto& about) { return std::ranges::any_of(about.second, IsForLostQuorum); };
  if (std::ranges::none_of(remedies, advises_it)) return;
  has_restored_ = true;
  leader_seen_at_ = world_.now();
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
  joining_ = cluster_.ids();
  if (std::ranges::none_of(survivors, exports) && std::ranges::none_of(survivors, salvages)) {
    world_.Note("no directory has data, so the operator begins a new cluster");
    for (const NodeId id : survivors) {
      copies_.OnSavedByOperator(id);
      cluster_.WipeDisk(id);
    }
    joining_.clear();
  }
  for (const NodeId id : survivors) cluster_.Start(id);
}

bool Rescue::RestoreFrom(NodeId machine, const std::string& directory, bool salvages) {
  Storage& storage = cluster_.storage(machine);
  if (!salvages && (storage.is_corrupt() || storage.lost_state())) return false;
  const auto [lines, lacks_data] = Export(storage, directory, salvages);
  const auto has_data = [](const std::string& line) { return line.contains("LogEntry") || line.contains("GenericKV"); };
  const auto image = ImportLines(lines, {{machine, {{machine, cluster_.EndpointOf(machine)}}}});
  if (!image || std::ranges::none_of(lines, has_data)) return false;
  world_.Note("the operator restores a cluster from " + directory + " of " + Name(machine));
  probes_.Hit(salvages ? Probe::k_rescue_salvaged : Probe::k_rescue_restored);
  if (lacks_data) copies_.OnSavedByOperator(machine);
  const Storage::Volume set_aside = SetAsideDataOf(storage);
  cluster_.WipeDisk(machine);
  storage.Load(set_aside, true);
  check_.OnImported(*image);
  storage.Import(*image);
  return true;
}

// Wipes every node of the leader's cluster, because the advice for a foreign node also applies to all nodes that have
// joined it.
void Rescue::WipeClusterOf(NodeId leader) {
  const ClusterId foreign = cluster_.Find(leader)->cluster();
  for (const NodeId machine : cluster_.ids()) {
    if (!cluster_.Running(machine) || cluster_.Find(machine)->cluster() != foreign) continue;
    copies_.OnSavedByOperator(machine);
    WipeAndJoin(machine);
  }
}

void Rescue::WipeAndJoin(NodeId machine) {
  world_.Note("the operator empties the directory of " + Name(machine));
  probes_.Hit(Probe::k_emptied_on_advice);
  cluster_.Crash(machine);
  cluster_.WipeDisk(machine);
  joining_ = With(joining_, machine);
  cluster_.Start(machine);
}

}  // namespace metasrv::sim
