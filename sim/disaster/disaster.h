#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "sim/cluster/cluster.h"

namespace metasrv::sim {

// What the fault model vetoes: any directories are lost, corrupted, or rolled back to snapshots of different moments.
// Clients write and read meanwhile. No operator helps; a process that exits is started again, as by systemd.
class Disaster final : public Supervisor {
 public:
  // Everything borrowed outlives it.
  Disaster(io::World& world, const RunOptions& options, Cluster& cluster, Probes& probes)
      : world_(world), options_(options), cluster_(cluster), probes_(probes) {}

  // Starts the clients and the snapshots of the volumes.
  void Start();
  // Draws the fate of each machine.
  void Strike();

  node::NodeOptions Configure(NodeId machine) override;
  void OnExit(NodeId machine, ExitReason reason) override;
  void OnCorruptLog(NodeId /*machine*/) override {}

 private:
  void Ask(std::uint64_t number);
  void TakeSnapshot(NodeId machine);
  void StartLater(NodeId machine);

  io::World& world_;
  const RunOptions& options_;
  Cluster& cluster_;
  Probes& probes_;
  std::map<NodeId, std::vector<Storage::Volume>> snapshots_;  // the newest few
};

}  // namespace metasrv::sim
