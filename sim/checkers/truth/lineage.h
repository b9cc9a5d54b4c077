#pragma once

#include <list>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "sim/checkers/truth/ground_truth.h"

namespace metasrv::sim {

inline constexpr Property kSelfRestoreHasArchive = {
    "a cluster that restores itself has its archive's data",
    "A node restores the archive only after all directories are lost, and then has the records of its last entry.",
    "docs/decisions/0047"};

// Decides which history each machine belongs to, across bootstraps, forks and restores, and passes the machine's events
// to the Replicas of that history. It also checks that no cluster begins where it must not.
class Lineage final : public ClusterObserver {
 public:
  // All arguments must outlive this object.
  Lineage(io::World& world, const RunOptions& options, Cluster& cluster, GroundTruth& truth, Verdict& verdict,
          Probes& probes)
      : world_(world), options_(options), cluster_(cluster), truth_(truth), verdict_(verdict), probes_(probes) {}

  // Announces that all directories are lost, and that the end of the archive has `records`. Precedes the first start.
  void ExpectRestore(std::map<std::string, meta::SeqV> records) { archived_records_ = std::move(records); }
  // Moves `machine` to the history that its node is bound to by now, and returns that history.
  Branch& Update(NodeId machine);

  void OnMembersImported(NodeId machine, const std::vector<Entry>& entries) override;
  void OnRestored(const Restored& restored) override;
  void OnRestoredBeside(const NodeSet& machines, const Restored& restored) override;
  void OnOwnExportImported(NodeId machine, const Restored& restored) override;
  void OnEmptied(NodeId machine, Emptying /*how*/) override { OnDiskReplaced(machine); }
  void OnOldDiskReturned(NodeId machine, bool /*has_moved*/) override { OnDiskReplaced(machine); }
  void OnCopied(NodeId original, NodeId copy) override;
  void OnNeighbourAdded(NodeId machine, std::optional<NodeId> beside) override;
  void OnRestoredItself(NodeId machine) override;
  void OnLaunched(NodeId machine, const node::NodeOptions& options) override;
  void OnNodeStarted(NodeId machine) override;
  void OnLogIssued(NodeId machine, const io::LogBatch& batch) override;
  void OnPacketArrived(const io::Packet& packet) override;

  void OnRolledBack(NodeId machine) override { Of(machine).OnRolledBack(machine); }
  void OnRecordCorrupted(NodeId machine) override { Of(machine).OnRecordCorrupted(machine); }
  void OnOpened(NodeId machine, const OpenedStores& stores) override { Of(machine).OnOpened(machine, stores); }
  void OnNodeEnded(NodeId machine) override { Of(machine).OnNodeEnded(machine); }
  void OnDied(NodeId machine, const io::LogContents& log) override { Of(machine).OnDied(machine, log); }
  void OnTrace(NodeId machine, const TraceEvent& event) override { Of(machine).OnTrace(machine, event); }
  void OnLogDurable(NodeId machine) override { Of(machine).OnLogDurable(machine); }
  void OnLogFailed(NodeId machine) override { Of(machine).OnLogFailed(machine); }
  void OnState(NodeId machine, LogId last, std::uint64_t row_sum, bool is_installed) override {
    Of(machine).OnState(machine, last, row_sum, is_installed);
  }
  void OnApplied(NodeId machine, const sm::Applied& applied) override { Of(machine).OnApplied(machine, applied); }
  void OnPacketSent(const io::Packet& packet) override { Of(packet.from).OnPacketSent(packet); }
  void OnMessageSent(const io::Packet& packet, const pb::PeerMessage& message) override {
    Of(packet.from).OnMessageSent(packet, message);
  }
  void OnDisconnect(NodeId machine, NodeId peer) override { Of(machine).OnDisconnect(machine, peer); }

 private:
  Replicas& Of(NodeId machine) { return Update(machine).replicas; }
  void OnDiskReplaced(NodeId machine);
  void OnBootstrap(NodeId machine);
  void OnFork(NodeId machine, const Entry& entry);
  void BindEmptyReceiver(const io::Packet& packet);
  [[nodiscard]] bool ArchiveShowsOneVoter();

  io::World& world_;
  const RunOptions& options_;
  Cluster& cluster_;
  GroundTruth& truth_;
  Histories& histories_ = truth_.histories();
  Verdict& verdict_;
  Probes& probes_;
  bool is_imported_ = false;                                           // The main history began with an import.
  std::list<Restored> imports_;                                        // The histories refer to these.
  std::optional<std::map<std::string, meta::SeqV>> archived_records_;  // This is set until a node has restored them.
  std::set<std::pair<const Branch*, ClusterId>> derived_;  // The cluster ids that imports have derived, by history.
  std::map<NodeId, bool> asks_peers_first_;  // By machine: its process must ask its peers before a bootstrap.
};

}  // namespace metasrv::sim
