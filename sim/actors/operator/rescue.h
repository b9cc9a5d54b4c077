#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/checkers/disaster/disaster_check.h"
#include "sim/checkers/disaster/write_copies.h"

namespace metasrv::sim {

// The process supervisor and the operator of a disaster run. During the disaster it only restarts processes that exit.
// After Begin() it also follows the nodes' advice. All machines run by then, so it treats whatever is still missing as
// lost for good.
class Rescue final : public Supervisor {
 public:
  // All reference arguments must outlive this object.
  Rescue(io::World& world, const RunOptions& options, Cluster& cluster, DisasterCheck& check, WriteCopies& copies,
         Probes& probes)
      : world_(world), options_(options), cluster_(cluster), check_(check), copies_(copies), probes_(probes) {}

  void Begin();
  // Returns whether all machines serve in one cluster, and have applied the leader's whole log.
  [[nodiscard]] bool IsOver() const;
  // Returns whether a node with `single` runs a cluster of its own, and the leader's membership does not list it.
  [[nodiscard]] bool HasUnclaimedBootstrap();
  [[nodiscard]] bool has_restored() const { return has_restored_; }

  node::NodeOptions Configure(NodeId machine) override;
  void OnExit(NodeId machine, const node::Exit& exit) override;

 private:
  using Remedies = std::map<NodeId, std::vector<Remedy>>;  // Keyed by the machine that they concern.

  // Collects the advice of all nodes and acts on it. Repeats periodically.
  void Visit();
  // Returns the leader whose membership has the most voters, or nullopt if no node leads.
  [[nodiscard]] std::optional<NodeId> Leader() const;
  void JoinCluster(NodeId leader, const Remedies& remedies);
  // Follows the procedure of docs/recover/lost-quorum.md.
  void RestoreQuorum(const Remedies& remedies);
  // Exports `directory`, and imports it on `machine` as a cluster of one. Returns false if it holds nothing that can be
  // restored.
  bool RestoreFrom(NodeId machine, const std::string& directory, bool salvages);
  void WipeClusterOf(NodeId leader);
  void WipeAndJoin(NodeId machine);

  io::World& world_;
  const RunOptions& options_;
  Cluster& cluster_;
  DisasterCheck& check_;
  WriteCopies& copies_;
  Probes& probes_;
  Remedies exit_remedies_;  // The advice of the processes that have exited since the last Visit.
  NodeSet joining_;         // The machines that are configured with `join` and without `single`.
  Instant leader_seen_at_;
  bool has_restored_ = false;
};

}  // namespace metasrv::sim
