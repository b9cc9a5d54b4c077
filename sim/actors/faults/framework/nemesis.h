#pragma once

#include <memory>
#include <string>
#include <vector>

#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {

// Runs the faults of one run: those of sim/actors/faults whose rate is not 0, and what people ordered besides.
class Nemesis final : private ClusterObserver {
 public:
  // Everything borrowed outlives the nemesis.
  Nemesis(io::World& world, const RunOptions& options, Cluster& cluster, Checkers& checkers,
          Operator& operator_in_charge, const Tolerance& tolerance, Workload& workload, Verdict& verdict,
          Probes& probes);
  ~Nemesis() override;
  Nemesis(const Nemesis&) = delete;
  Nemesis& operator=(const Nemesis&) = delete;

  void Start();
  // No new faults; those that last are ended: the network is whole, disks are fast, nobody is paused. Who is down stays
  // down.
  void EndAll();

 private:
  struct Running {
    const FaultKind* kind;
    std::unique_ptr<Fault> fault;
  };

  void OnTrace(NodeId node, const TraceEvent& event) override;
  void OnStep(NodeId node, server::Step step) override;
  Duration OnJob(NodeId node, server::Lane lane);
  void OnPacket(const io::Packet& packet, std::string& bytes);
  void OnDiskStep(NodeId node, DiskStep step) override;

  io::World& world_;
  const RunOptions& options_;
  Cluster& cluster_;
  bool active_ = false;
  bool follows_pieces_ = false;
  std::vector<Running> faults_;
};

}  // namespace metasrv::sim
