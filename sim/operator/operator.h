#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/operator/roster.h"

namespace metasrv::sim {

// Simulates the human operator of the cluster under test, and the supervisor of its processes. It writes the nodes'
// configurations, restarts them, and applies the remedies that their exits, waits and findings advise. If advice has a
// condition, the operator decides by its Triage and by what was done to the machines. It never sees the ground truth.
class Operator final : public Supervisor {
 public:
  // Everything borrowed outlives the operator.
  Operator(io::World& world, const RunOptions& options, Cluster& cluster, Roster& roster, Probes& probes);

  [[nodiscard]] Roster& roster() const { return roster_; }
  // Replaces the roster as the Triage. `triage` must outlive the operator's last action.
  void SetTriage(Triage& triage) { triage_ = &triage; }
  // Returns whether the node starts with `single`, and so bootstraps a cluster if it is empty.
  [[nodiscard]] bool HasSingle(NodeId machine) { return Of(machine).has_single && options_.bootstrap_if_empty == 0; }

  // --- Removals. `machine` stands for the node that runs on it. ---
  // Asks `via` to remove the node. From now on the node may or may not be a member, and starts without a plain `join`.
  // Requires: Running(via).
  void Leave(NodeId machine, NodeId via);
  // Declares a cluster size that excludes `node`. From now on the node may or may not be a member, and starts without a
  // plain `join`.
  void ShrinkBy(NodeId node);
  // Undoes ShrinkBy. Requires: the node was removed.
  void GrowBy(NodeId node);
  // Restarts a node whose removal is requested or done, with `join` and its old disk.
  void Rejoin(NodeId machine);
  // JoinPhantom asks `via` to add a node that does not exist. RemovePhantom removes that node if it is a member.
  // Requires: Running(via).
  void JoinPhantom(NodeId via);
  void RemovePhantom(NodeId via);

  // From its next start on the node has no `single`, and its `join` names all members.
  void NameAllInJoin(NodeId machine);
  // Configures the machines in `copies` to name each other in their `join`.
  void SetJoinGroup(const NodeSet& copies);
  // While the operator is absent, it does not act on the nodes' waits and findings.
  void SetAbsent(bool is_absent) { is_absent_ = is_absent; }
  // Reports that every machine runs and no link is cut, so that a process that does not answer is gone for good.
  void OnAllRepaired() { repaired_at_ = world_.now(); }

  node::NodeOptions Configure(NodeId machine) override;
  void OnExit(NodeId machine, const node::Exit& exit) override;

 private:
  using Removal = Roster::Removal;
  // What the operator knows about one node.
  struct Member {
    bool has_single = false;          // The node is configured with `single` in place of `join`.
    std::uint32_t open_removals = 0;  // removal requests whose outcome is unknown
    std::uint32_t rejoin_count = 0;
    bool join_names_all = false;  // `join` names all members, even in runs with `join_first`.
    // Advice has named this as the only address for `join`, which holds until the directory has data.
    std::optional<Endpoint> advised_join{};
    std::vector<Endpoint> join{};  // the `join` of the current process
    Instant started_at{};
    Instant visit_at{};            // when the operator next reads the node's advice
    std::vector<Advice> advice{};  // what the current process advised at the last visit
  };

  [[nodiscard]] Member& Of(NodeId machine) { return members_.at(cluster_.NodeOf(machine)); }

  // operator.cc
  [[nodiscard]] bool IsRemovalRequestedOrDone(NodeId machine) const;
  [[nodiscard]] bool IsEmpty(NodeId machine) const { return cluster_.storage(machine).LooksEmpty(); }
  [[nodiscard]] bool HasLeader() const;
  [[nodiscard]] std::vector<Endpoint> JoinOf(NodeId machine);
  void PollMembers();
  void Visit(NodeId machine);
  void FollowAdvice(NodeId machine, const Advice& advice);
  void ChooseCluster(NodeId machine, const Advice& advice, NodeId other);
  [[nodiscard]] std::optional<NodeId> MachineAt(const Endpoint& address) const;
  // Restarts the node with the current addresses in its `join`, if it needs them. Returns whether it did.
  bool UpdateJoin(NodeId machine);
  void Restart(NodeId machine);
  void StartSoon(NodeId machine);
  void ConfirmMove(NodeId machine, Probe probe);
  void SaveAndWipe(NodeId machine);
  void WipeClusterOf(NodeId machine);
  // Empties the directory and starts the node again, at `address` if there is one.
  void WipeAndRestart(NodeId machine, const std::optional<Endpoint>& address = {});

  // operator_restore.cc
  // Follows the procedure of docs/recover/force-quorum.md.
  void RestoreQuorum();
  // Exports `directory`, and imports it on `machine` as a cluster of one. Returns false if it holds nothing that can be
  // restored.
  bool RestoreFrom(NodeId machine, const std::string& directory, bool salvages);

  // operator_removals.cc
  void SendMembershipRequest(NodeId via, pb::ForwardRequest request, std::function<void(const pb::ForwardReply&)> done);
  void BeginRemoval(NodeId machine);
  void OnRemovalRefused(NodeId machine);
  void OnReportedRemoved(NodeId machine);
  void FinishRejoin(NodeId machine);

  io::World& world_;
  const RunOptions& options_;
  Cluster& cluster_;
  Roster& roster_;
  const StatusBoard& board_ = roster_.board();
  Triage* triage_ = &roster_;
  Probes& probes_;
  std::map<NodeId, Member> members_;       // by node
  std::map<NodeId, NodeSet> join_groups_;  // by machine: the copies that name each other in `join`
  bool has_formed_ = false;                // The cluster has completed its bootstrap, or was imported.
  bool is_absent_ = false;
  std::optional<Instant> repaired_at_;  // set by OnAllRepaired
};

}  // namespace metasrv::sim
