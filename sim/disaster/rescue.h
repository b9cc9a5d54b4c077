#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/disaster/disaster_check.h"
#include "sim/disaster/write_copies.h"

namespace metasrv::sim {

// The supervisor and the operator of a disaster run. While the disaster lasts, it only restarts what exits. Afterwards
// every machine runs, so what is still missing is lost for good, and it follows the advice for that case.
class Rescue final : public Supervisor {
 public:
  // Everything borrowed outlives it.
  Rescue(io::World& world, const RunOptions& options, Cluster& cluster, DisasterCheck& check, WriteCopies& copies,
         Probes& probes)
      : world_(world), options_(options), cluster_(cluster), check_(check), copies_(copies), probes_(probes) {}

  void Begin();
  // Every machine serves, in one cluster, and has applied all that is committed.
  [[nodiscard]] bool IsOver() const;
  [[nodiscard]] bool has_restored() const { return has_restored_; }

  node::NodeOptions Configure(NodeId machine) override;
  void OnExit(NodeId machine, const node::Exit& exit) override;

 private:
  using Remedies = std::map<NodeId, std::vector<Remedy>>;  // by the machine that they are about

  void Visit();
  // The leader with the most voters.
  [[nodiscard]] std::optional<NodeId> Leader() const;
  void JoinCluster(NodeId leader, const Remedies& remedies);
  // docs/recover/lost-quorum.md.
  void RestoreQuorum(const Remedies& remedies);
  // False if nothing in `directory` can be restored.
  bool RestoreFrom(NodeId machine, const std::string& directory, bool salvages);
  void EmptyClusterOf(NodeId leader);
  void Empty(NodeId machine);

  io::World& world_;
  const RunOptions& options_;
  Cluster& cluster_;
  DisasterCheck& check_;
  WriteCopies& copies_;
  Probes& probes_;
  Remedies of_exits_;  // since the last visit
  NodeSet joining_;    // these have `join` alone
  Instant led_at_;
  bool has_restored_ = false;
};

}  // namespace metasrv::sim
