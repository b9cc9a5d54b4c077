#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include "sim/cluster/roster.h"

namespace metasrv::sim {

// The person who runs the cluster under test, and the supervisor of its processes. Writes their configurations,
// restarts them, and performs the remedies of their exits, waits and findings. Where advice has a condition, the
// operator decides by the inventory and by what was done to the machines, never by the content of a log.
class Operator final : public Supervisor {
 public:
  // Everything borrowed outlives the operator.
  Operator(io::World& world, const RunOptions& options, Cluster& cluster, Roster& roster, Probes& probes);

  [[nodiscard]] Roster& roster() const { return roster_; }

  // --- Removals, of the node that runs on `machine` ---
  // Asks `via` to remove the node. From now on it may or may not be a member, and has no plain `join`.
  // Requires: Running(via).
  void Leave(NodeId machine, NodeId via);
  // Declares a size that excludes `node`. From now on it may or may not be a member, and has no plain `join`.
  void ShrinkBy(NodeId node);
  // Undoes ShrinkBy. Requires: the node was removed.
  void GrowBy(NodeId node);
  // Restarts a node that is to leave, or has left, with `join` on its old disk.
  void Rejoin(NodeId machine);
  // Asks `via` to add a node that does not exist, and to remove it if it has stayed. Require: Running(via).
  void JoinPhantom(NodeId via);
  void RemovePhantom(NodeId via);

  // From its next start on the node has no `single`, and its `join` names all members.
  void NameAllInJoin(NodeId machine);
  // The `join` of each of these copies names the others.
  void Introduce(const NodeSet& copies);
  // An absent operator reads no waits and findings.
  void SetAbsent(bool is_absent) { is_absent_ = is_absent; }
  // Every machine runs and the network is whole, so a process that does not answer is gone for good.
  void OnAllRepaired() { repaired_at_ = world_.now(); }

  node::NodeOptions Configure(NodeId machine) override;
  void OnExit(NodeId machine, const node::Exit& exit) override;

 private:
  using Removal = Roster::Removal;
  struct Member {
    bool has_single = false;          // in its configuration, in place of `join`
    std::uint32_t open_removals = 0;  // requests whose outcome is not known
    std::uint32_t rejoin_count = 0;
    bool names_all = false;        // in its `join`, also in runs with `join_first`
    std::vector<Endpoint> join{};  // of its present process
    Instant started_at{};
    Instant visit_at{};
    std::vector<Advice> advice{};  // of that process, at the last visit
  };

  [[nodiscard]] Member& Of(NodeId machine) { return members_.at(cluster_.NodeOf(machine)); }

  // operator.cc
  [[nodiscard]] bool StaysOutside(NodeId machine) const;
  [[nodiscard]] std::vector<Endpoint> JoinOf(NodeId machine);
  void Look();
  void Visit(NodeId machine);
  void Follow(NodeId machine, const Advice& advice);
  [[nodiscard]] bool IsDispensable(NodeId machine) const;
  [[nodiscard]] std::optional<NodeId> MachineAt(const Endpoint& address) const;
  // Whether that has changed its configuration.
  bool UpdateJoin(NodeId machine);
  void Restart(NodeId machine);
  void Confirm(NodeId machine, Probe probe);
  void EmptyClusterOf(NodeId machine);
  // Empties the directory and starts the node again, at `address` if there is one.
  void Empty(NodeId machine, const std::optional<Endpoint>& address = {});

  // operator_removals.cc
  void Ask(NodeId via, pb::ForwardRequest request, std::function<void(const pb::ForwardReply&)> done);
  void BeginRemoval(NodeId machine);
  void OnRemovalRefused(NodeId machine);
  void OnReportedRemoved(NodeId machine);
  void FinishRejoin(NodeId machine);

  io::World& world_;
  const RunOptions& options_;
  Cluster& cluster_;
  Roster& roster_;
  Probes& probes_;
  std::map<NodeId, Member> members_;  // by node
  std::map<NodeId, NodeSet> groups_;  // by machine: the copies that were made together with it
  bool has_formed_ = false;
  bool is_absent_ = false;
  std::optional<Instant> repaired_at_;
};

}  // namespace metasrv::sim
