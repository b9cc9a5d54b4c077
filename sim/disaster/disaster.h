#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include "sim/cluster/cluster.h"
#include "sim/disaster/disaster_check.h"
#include "sim/disaster/write_copies.h"
#include "sim/workload/databend/client.h"
#include "sim/workload/simple_client.h"

namespace metasrv::sim {

// What the fault model vetoes: any directories are lost, corrupted, or rolled back to snapshots of different moments.
// Clients write and read meanwhile.
class Disaster {
 public:
  // Everything borrowed outlives it.
  Disaster(io::World& world, const RunOptions& options, Cluster& cluster, DisasterCheck& check, WriteCopies& copies,
           Probes& probes)
      : world_(world), options_(options), cluster_(cluster), check_(check), copies_(copies), probes_(probes) {}

  // Starts the clients and the snapshots of the volumes.
  void Start();
  void Stop();
  // Draws the fate of each machine. Some strikes begin with an aimed rollback, for which `run_for` runs the world.
  using RunFor = std::function<void(Duration span)>;
  void Strike(const RunFor& run_for);
  // The cluster had formed before the first strike, and none has touched the directories of a majority.
  [[nodiscard]] bool HasSparedMajority() const;

 private:
  void Ask(std::uint64_t number);
  void TakeSnapshot(NodeId machine);
  using Volumes = std::map<NodeId, Storage::Volume>;
  void RollBackAimed(const RunFor& run_for);
  void RepeatTerm(NodeId leader, const Volumes& before, const RunFor& run_for);
  void CorruptLastCopy(NodeId holder, const Volumes& before, const RunFor& run_for);
  void StartMinorityLate(NodeId late, const Volumes& before, const RunFor& run_for);
  // These machines are a quorum under one leader, and each has stored a commit of that leader's term.
  [[nodiscard]] bool Serve(const NodeSet& machines) const;
  // Cuts the power of these machines, and gives them their volumes of `before`.
  void RollBack(const NodeSet& machines, const Volumes& before);

  io::World& world_;
  const RunOptions& options_;
  Cluster& cluster_;
  DisasterCheck& check_;
  WriteCopies& copies_;
  Probes& probes_;
  std::map<NodeId, std::vector<Storage::Volume>> snapshots_;  // the newest few
  NodeSet touched_;
  bool is_over_ = false;
  SimpleClient client_{world_, options_, cluster_};
  DatabendClient databend_{{world_, options_, cluster_, probes_, nullptr}};
};

}  // namespace metasrv::sim
