#pragma once

#include <map>
#include <optional>

#include "sim/checkers/truth/histories.h"
#include "sim/cluster/cluster.h"
#include "sim/model/fault_model.h"

namespace metasrv::sim {

// What the simulator knows and no single node does: where each directory comes from, how healthy it is, and which
// leader is the real one. The fault model and the checkers decide by it.
class GroundTruth final : public ClusterObserver {
 public:
  // All arguments must outlive this object.
  GroundTruth(io::World& world, Cluster& cluster, Histories& histories, Probes& probes);

  [[nodiscard]] Histories& histories() const { return histories_; }
  // Returns the machine of the running leader with the highest term in the main history.
  [[nodiscard]] std::optional<NodeId> Leader() const;
  [[nodiscard]] Directory DirectoryOf(NodeId machine) const;
  // Returns the input of the fault model, without the removals, which the operator knows.
  [[nodiscard]] Situation SituationOf(const Branch& branch) const;
  // Returns whether some process has completed a start with this directory.
  [[nodiscard]] bool EverJoined(NodeId machine) const { return volumes_.at(machine).has_served; }
  // Returns whether the disk that was last taken out of the machine was sound, and in the main history.
  [[nodiscard]] bool HasOldDisk(NodeId machine) const { return old_volumes_.contains(machine); }
  // Returns how many entries were committed when the directory stopped following its cluster, if it has.
  [[nodiscard]] std::optional<LogIndex> FrozenEnd(NodeId machine) const { return volumes_.at(machine).frozen_end; }
  // Returns the directory id that a copy has from its original.
  [[nodiscard]] std::optional<Incarnation> InheritedId(NodeId machine) const { return volumes_.at(machine).inherited; }
  // Returns the memberships that any machine has stored, without joint ones.
  [[nodiscard]] const std::map<LogId, Membership>& stored_memberships() const { return stored_memberships_; }

  void OnMembersImported(NodeId machine, const std::vector<Entry>& entries) override;
  void OnRestored(const Restored& restored) override;
  void OnOwnExportImported(NodeId machine, const Restored& restored) override;
  void OnTermLeft(NodeId machine, Incarnation id) override { volumes_.at(machine).directory.ids.push_back(id); }
  void OnEmptied(NodeId machine, Emptying how) override;
  void OnRolledBack(NodeId machine) override;
  void OnOldDiskReturned(NodeId machine, bool has_moved) override;
  void OnMoved(NodeId machine) override;
  void OnCopied(NodeId original, NodeId copy) override;
  void OnNeighbourAdded(NodeId machine, std::optional<NodeId> /*beside*/) override { Reset(machine); }
  void OnRestoredItself(NodeId machine) override { Reset(machine).directory.is_imported = true; }
  void OnStep(NodeId machine, server::Step step) override;
  void OnTrace(NodeId machine, const TraceEvent& event) override;
  void OnLogIssued(NodeId machine, const io::LogBatch& batch) override;

 private:
  // What is known of a directory besides its content.
  struct Volume {
    Directory directory;  // This lacks the health.
    bool has_served = false;
    bool is_unrecorded_import = false;  // See Limit::kUnrecordedImport.
    std::optional<Incarnation> inherited = {};
    LogIndex forgotten_end = {};  // The end of the log before it was rolled back.
    std::optional<LogIndex> frozen_end = {};
  };

  // Makes the directory of `machine` a new one.
  Volume& Reset(NodeId machine);
  void Freeze(Volume& volume) const;
  void NoteMembership(const Entry& entry);
  [[nodiscard]] DirectoryHealth HealthOf(NodeId machine) const;

  io::World& world_;
  Cluster& cluster_;
  Histories& histories_;
  Probes& probes_;
  std::map<NodeId, Volume> volumes_;      // by machine
  std::map<NodeId, Volume> old_volumes_;  // likewise
  std::map<LogId, Membership> stored_memberships_;
};

}  // namespace metasrv::sim
