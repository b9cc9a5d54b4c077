#pragma once

#include <cstdint>
#include <functional>
#include <map>

#include "sim/cluster/cluster.h"

namespace metasrv::sim {

// The person who runs the cluster under test, and the supervisor of its processes. Writes their configurations,
// restarts them, follows the advice of their exits, and confirms a move when the statement is true. Each node has one
// machine that the operator counts on, its member. Copies and displaced originals run beside the members.
class Operator final : public Supervisor {
 public:
  // Everything borrowed outlives the operator.
  Operator(io::World& world, const RunOptions& options, Cluster& cluster, Probes& probes);

  [[nodiscard]] NodeId MemberOf(NodeId node) const { return members_.at(node).machine; }
  // In the order of their nodes.
  [[nodiscard]] std::vector<NodeId> Members() const;
  [[nodiscard]] bool IsMember(NodeId machine) const { return MemberOf(cluster_.NodeOf(machine)) == machine; }
  // Every possible membership has `node`.
  [[nodiscard]] bool IsListed(NodeId node) const;

  // --- The fault model, for the main history ---
  [[nodiscard]] Situation situation() const;
  // All `machines` are members in the main history, and it must survive `hazard` for them.
  [[nodiscard]] bool Tolerates(Hazard hazard, const NodeSet& machines) const;

  // --- Removals, of the node that runs on `machine` ---
  // Asks `via` to remove the node. From now on it may or may not be a member, and has no `join`. Requires:
  // Running(via).
  void Leave(NodeId machine, NodeId via);
  // Declares a size that excludes `node`. From now on it may or may not be a member, and has no `join`.
  void ShrinkBy(NodeId node);
  // Undoes ShrinkBy. Requires: the node was removed.
  void GrowBy(NodeId node);
  // Restarts a removed node with `join`, on its old disk. Requires: Left(machine).
  void Rejoin(NodeId machine);
  // Its removal was requested, and it is not known to be back.
  [[nodiscard]] bool Leaving(NodeId machine) const { return Of(machine).removal != Removal::kNone; }
  // Its removal was confirmed.
  [[nodiscard]] bool Left(NodeId machine) const { return Of(machine).removal == Removal::kDone; }
  // Asks `via` to add a node that does not exist, and to remove it if it has stayed. Require: Running(via).
  void JoinPhantom(NodeId via);
  void RemovePhantom(NodeId via);

  // From its next start on the node has no `single`, and its `join` names all members.
  void NameAllInJoin(NodeId machine);

  // --- Copies and moves ---
  // The `join` of each of these copies names the others.
  void Introduce(const NodeSet& copies);
  // Deletes a machine that is no member, unless the cluster may still need it.
  void Retire(NodeId machine);
  void RetireTwinsOf(NodeId machine);
  void SetConfirmsMoves(bool confirms) { confirms_moves_ = confirms; }

  node::NodeOptions Configure(NodeId machine) override;
  void OnExit(NodeId machine, ExitReason reason) override;
  void OnCorruptLog(NodeId machine) override;

 private:
  enum class Removal : std::uint8_t { kNone, kRequested, kDone, kRejoining };
  struct Member {
    NodeId machine;
    bool has_single = false;  // in its configuration, in place of `join`
    Removal removal = Removal::kNone;
    std::uint32_t open_removals = 0;  // requests whose outcome is not known
    std::uint32_t rejoin_count = 0;
    bool names_all = false;        // in its `join`, also in runs with `join_first`
    std::vector<Endpoint> join{};  // of its present process
    Instant started_at{};
    std::optional<Instant> help_at{};  // it needs the operator, who comes then
  };

  [[nodiscard]] Member& Of(NodeId machine) { return members_.at(cluster_.NodeOf(machine)); }
  [[nodiscard]] const Member& Of(NodeId machine) const { return members_.at(cluster_.NodeOf(machine)); }
  [[nodiscard]] Judges& judges() const;
  [[nodiscard]] std::optional<Endpoint> RecordedAddress(NodeId node) const;
  // The directory holds a vote in some possible membership.
  [[nodiscard]] bool MayHoldVote(NodeId machine) const;
  // The cluster has the node at this machine's address.
  [[nodiscard]] bool IsExpected(NodeId machine) const;
  [[nodiscard]] static bool StaysOutside(const Member& member);
  [[nodiscard]] std::vector<Endpoint> JoinOf(NodeId machine) const;

  // operator.cc
  void Look();
  void FollowExchanges();
  void PerhapsReconfigure(Member& member);
  [[nodiscard]] bool NeedsHelp(NodeId machine);
  void Help(NodeId machine);
  [[nodiscard]] bool AreOldProcessesGone(NodeId machine) const;
  // Empties the directory and starts the node again.
  void Replace(NodeId machine);

  // operator_removals.cc
  void Ask(NodeId via, pb::ForwardRequest request, std::function<void(const pb::ForwardReply&)> done);
  void OnRemovalRefused(Member& member);
  void FinishRejoin(Member& member);

  io::World& world_;
  const RunOptions& options_;
  Cluster& cluster_;
  Probes& probes_;
  std::map<NodeId, Member> members_;  // by node
  std::map<NodeId, NodeSet> groups_;  // by machine: the copies that were made together with it
  bool confirms_moves_ = true;
};

}  // namespace metasrv::sim
