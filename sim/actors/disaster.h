#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include "sim/actors/workload/databend/client.h"
#include "sim/actors/workload/simple_client.h"
#include "sim/checkers/disaster/disaster_check.h"
#include "sim/checkers/disaster/write_copies.h"
#include "sim/checkers/truth/ground_truth.h"
#include "sim/cluster/cluster.h"

namespace metasrv::sim {

// Injects the faults that the fault model forbids in other runs: any number of directories are lost, corrupted, or
// rolled back to volume snapshots of different moments. Its own clients write and read meanwhile.
class Disaster {
 public:
  // All reference arguments must outlive this object.
  Disaster(io::World& world, const RunOptions& options, Cluster& cluster, GroundTruth& truth, DisasterCheck& check,
           WriteCopies& copies, Probes& probes)
      : world_(world),
        options_(options),
        cluster_(cluster),
        truth_(truth),
        check_(check),
        copies_(copies),
        probes_(probes) {}

  // Starts the clients and the periodic snapshots of the volumes.
  void Start();
  void Stop();
  // Runs the simulated world for `span`.
  using RunFor = std::function<void(Duration span)>;
  // Decides at random for each machine whether it is spared, crashes, or has its volume corrupted, lost or rolled back.
  // Some strikes begin with a scripted rollback scenario, which advances time through `run_for`.
  void Strike(const RunFor& run_for);
  // Returns whether the cluster had formed before the first strike, and a majority of the voters' directories is still
  // untouched.
  [[nodiscard]] bool HasSparedMajority() const;

 private:
  void SendRequest(std::uint64_t number);
  void TakeSnapshot(NodeId machine);
  using Volumes = std::map<NodeId, Storage::Volume>;
  void RunRollbackScenario(const RunFor& run_for);
  void RepeatTerm(NodeId leader, const Volumes& before, const RunFor& run_for);
  void CorruptLastCopy(NodeId holder, const Volumes& before, const RunFor& run_for);
  void StartMinorityLate(NodeId late, const Volumes& before, const RunFor& run_for);
  // Returns whether `machines` are a quorum under one leader, and each has stored a commit index of that leader's term.
  [[nodiscard]] bool IsServingQuorum(const NodeSet& machines) const;
  // Cuts the power of `machines`, and replaces their volumes by the snapshots in `before`.
  void RollBack(const NodeSet& machines, const Volumes& before);

  io::World& world_;
  const RunOptions& options_;
  Cluster& cluster_;
  GroundTruth& truth_;
  DisasterCheck& check_;
  WriteCopies& copies_;
  Probes& probes_;
  std::map<NodeId, std::vector<Storage::Volume>> snapshots_;  // The newest volume snapshots of each machine.
  NodeSet touched_;  // The machines whose directories count as lost, corrupted or rolled back.
  bool is_over_ = false;
  SimpleClient client_{world_, options_, cluster_};
  DatabendClient databend_{{world_, options_, cluster_, probes_, nullptr}};
};

}  // namespace metasrv::sim
